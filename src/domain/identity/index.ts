export { deterministicCbor } from "./deterministic-cbor.ts";
export {
  addressShape,
  classAllowsRole,
  type NodeClass,
  type NodeRole,
  networkIdShape,
  nodeClassShape,
  nodeIdShape,
  nodeRoleShape,
  owned,
  type SignedPart,
  signedPartShape,
  type TrustTier,
  tagged,
  tierShape,
  timeShape,
} from "./fields.ts";
export {
  createNetwork,
  decodeNetwork,
  type Genesis,
  genesisMember,
  isolationKeyHash,
  type Network,
} from "./genesis.ts";
export {
  CLOCK_TOLERANCE_MS,
  decodeGrantStatement,
  GRANT_CHAIN_SIZE_BYTES_MAX,
  type Grant,
  type GrantStatement,
  genesisGrantChain,
  grantChainCodec,
  grantStatementSignedBy,
  signGrantStatement,
  sponsorsOf,
  verifyGrant,
} from "./grant.ts";
export {
  decodeJoinStatement,
  decodeJoinToken,
  encodeJoinStatement,
  encodeJoinToken,
  type JoinStatement,
  type JoinToken,
  joinStatementSignedBy,
  signJoinStatement,
  TOKEN_ADDRESSES_MAX,
} from "./join-token.ts";
export {
  KEY_SIZE_BYTES,
  type NodeKey,
  nodeIdOfPublicKey,
  nodeKeyFromSeed,
  publicKeyOfNodeId,
  SIGNATURE_SIZE_BYTES,
  sign,
  verify,
  verifyOfNode,
} from "./keys.ts";
export { boxPublicKey, openBox, pairKey, sealBox } from "./sealed-box.ts";
export {
  authorityOfToken,
  clientTokenProblem,
  createSqlToken,
  idOfSqlToken,
  isTokenOf,
  type SqlTokenClaims,
  SqlTokenVerifier,
  sqlTokenModeShape,
} from "./sql-token.ts";
