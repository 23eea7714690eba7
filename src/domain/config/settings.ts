/**
 * All settings. Each key is a field of `Config`, with its unit last. Environment variables, flags, the settings file,
 * checks, `mycelium config` and the table in SETTINGS.md are derived from these rows. Over 400 lines, because it is one table.
 */

import { optionalSetting, type Setting, setting } from "./setting.ts";
import {
  choiceType,
  durationType,
  flagType,
  integerType,
  listType,
  numberType,
  sizeType,
  textType,
} from "./value-type.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const GIB = 1_073_741_824;

const path = textType("path", "a path", /^[^\0\n]{1,1024}$/);
const host = textType("host", "a host name or an IP address", /^[A-Za-z0-9_.:%[\]-]{1,253}$/);
const publicName = textType(
  "name",
  "a name on the Internet, as pi.example.org",
  /^(?=.{4,253}$)([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])$/,
);
const acmeDirectory = textType(
  "issuer",
  "letsencrypt, or the https:// URL of another issuer's directory",
  /^(letsencrypt|https:\/\/[^\s]{1,2000})$/,
);
const origin = textType(
  "origin",
  "an origin as https://example.com, or *",
  /^(\*|https?:\/\/[^\s/,]+)$/,
);
const place = textType("place", "a path or an https:// URL", /^(https:\/\/[^\s]+|[^\0\n]+)$/);
const version = textType("version", "three numbers, as 1.0.0", /^\d{1,5}\.\d{1,5}\.\d{1,5}$/);
const name = textType(
  "name",
  "1 to 63 letters, digits, - or _",
  /^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$/,
);
const networkId = textType("id", "64 hexadecimal digits, or testnet", /^([0-9a-f]{64}|testnet)$/);
const hexKey = textType("key", "64 hexadecimal digits", /^[0-9a-f]{64}$/);
const port = integerType(0, 65_535, "port");
const seconds = durationType(1, DAY_MS);
const releasePlace = textType(
  "place",
  "an https:// or http:// URL, or a directory",
  /^(https?:\/\/[^\s]{1,2000}|[^\0\n]{1,1024})$/,
);
const timeOfDay = /([01]\d|2[0-3]):[0-5]\d/.source;
const timeWindow = textType(
  "window",
  "HH:MM-HH:MM in local time",
  new RegExp(`^${timeOfDay}-${timeOfDay}$`),
);
const backupPlace = textType(
  "place",
  "a directory, or s3://BUCKET/PREFIX/",
  /^(s3:\/\/[^\s/]{1,255}(\/[^\s]{0,900}\/|\/)?|(?![a-z0-9]+:\/\/)[^\0\n]{1,1024})$/,
);
const bucketService = textType("URL", "an https:// or http:// URL", /^https?:\/\/[^\s]{1,2000}$/);
const word = textType("text", "a word", /^[\x21-\x7e]{1,256}$/);

const FROM_JOINING = "set by init or join";

export const SETTINGS = {
  // Where things are.
  state: setting("STATE", path, "/var/lib/mycelium", "directory of keys, log and databases", {
    note: "/var/lib/mycelium, or ~/.local/state/mycelium for a user",
  }),
  configFile: optionalSetting(
    "CONFIG",
    path,
    "config.toml in the state directory, if there",
    "the file with these settings, in TOML",
  ),
  logLevel: setting(
    "LOG_LEVEL",
    choiceType("debug", "info", "warn", "error"),
    "info",
    "the lowest level that is logged",
    { shared: true },
  ),
  logFormat: setting("LOG_FORMAT", choiceType("json", "text"), "json", "form of log lines"),

  // Who this node is.
  nodeName: optionalSetting(
    "NODE_NAME",
    host,
    "the machine's host name",
    "what people call this node: every node's `status` shows it",
    { common: true },
  ),
  networkName: setting("NETWORK_NAME", name, "home", "name of a network created here"),
  networkId: optionalSetting(
    "NETWORK_ID",
    networkId,
    FROM_JOINING,
    "the node refuses to run in any other network",
  ),
  nodeType: optionalSetting(
    "NODE_TYPE",
    choiceType("validator", "miner"),
    FROM_JOINING,
    "the role asked for",
  ),
  publicKey: optionalSetting(
    "PUBLIC_KEY",
    hexKey,
    "made at first start",
    "the node refuses to run with any other key",
  ),
  privateKey: optionalSetting(
    "PRIVATE_KEY",
    hexKey,
    "made at first start",
    "seed of the node's Ed25519 key, used at the first start",
    { secret: true },
  ),
  validatorWeight: setting(
    "VALIDATOR_WEIGHT",
    integerType(1, 100),
    "1",
    "factor of this node's vote weight",
  ),
  protocolVersion: setting(
    "PROTOCOL_VERSION",
    version,
    "1.0.0",
    "protocol this node offers to its peers",
  ),
  minProtocolVersion: setting(
    "MIN_PROTOCOL_VERSION",
    version,
    "1.0.0",
    "oldest protocol it speaks with",
  ),

  // How it is reached.
  host: setting("HOST", host, "0.0.0.0", "address all ports listen on", { common: true }),
  port: setting(
    "PORT",
    port,
    "8080",
    "HTTP: SQL, joining nodes, health, metrics; 0 picks a free one",
    { common: true },
  ),
  https: setting(
    "HTTPS",
    flagType,
    "on",
    "encrypt PORT, except for programs on this machine; off: others must not read along in your network",
  ),
  httpsCertificate: setting(
    "HTTPS_CERTIFICATE",
    listType(path),
    "",
    "PEM files with a certificate, its chain and its key; the node notices when they are renewed",
    { note: "one from the network's own authority (`mycelium ca`)" },
  ),
  httpsNames: setting(
    "HTTPS_NAMES",
    listType(publicName),
    "",
    "names on the Internet under which every browser trusts this node; their ports 80 and 443 lead to PORT here",
    { note: "none" },
  ),
  httpsAcme: optionalSetting(
    "HTTPS_ACME",
    acmeDirectory,
    "none; needed for HTTPS_NAMES",
    "who issues the certificate for them, by ACME; whoever sets this accepts the issuer's terms of service",
  ),
  corsOrigins: setting(
    "CORS_ORIGINS",
    listType(origin),
    "",
    "web pages of these origins may send SQL from a browser",
    { note: "none", shared: true },
  ),
  p2pPort: setting("P2P_PORT", port, "9090", "links between nodes; 0 picks a free one", {
    common: true,
  }),
  gossipPort: optionalSetting(
    "GOSSIP_PORT",
    port,
    "P2P_PORT + 1",
    "libp2p, over which nodes that moved are found again",
  ),
  advertise: setting("ADVERTISE", listType(host), "", "addresses at which others reach this node", {
    note: "those of its interfaces",
    common: true,
  }),

  // How it finds others.
  profile: setting(
    "PROFILE",
    choiceType("lan", "wan"),
    "lan",
    "wan multiplies Raft's timeouts by five",
  ),
  seeds: setting(
    "SEEDS",
    listType(place),
    "",
    "files outside the network that say where its nodes are, tried in order when none is reached",
    {
      note: "none",
    },
  ),
  mdns: setting("MDNS", flagType, "on", "look for the network's nodes on the local network"),
  gossip: setting(
    "GOSSIP",
    choiceType("auto", "on", "off"),
    "auto",
    "tell each other over libp2p where nodes are; auto: while some are away",
  ),
  maxPeers: setting(
    "MAX_PEERS",
    integerType(8, 1_000),
    "12",
    "links that this node opens to others; it does not need one to notice that a member is gone",
  ),
  connectionLimit: setting(
    "CONNECTION_LIMIT",
    integerType(2, 100_000),
    "300",
    "connections open at once; a node that votes has one with each member",
  ),
  connectionTimeoutMs: setting(
    "CONNECTION_TIMEOUT",
    durationType(100, 10 * MINUTE_MS),
    "30s",
    "time to reach a peer",
  ),

  // Raft.
  electionTimeoutMinMs: setting(
    "ELECTION_TIMEOUT",
    durationType(50, 10 * MINUTE_MS),
    "500ms",
    "how long a leader may be silent before an election; at random up to twice this",
    { wan: "2500ms" },
  ),
  heartbeatIntervalMs: setting(
    "HEARTBEAT_INTERVAL",
    durationType(5, MINUTE_MS),
    "100ms",
    "time between a leader's heartbeats",
    { wan: "500ms" },
  ),

  // Who does what.
  voters: setting(
    "VOTERS",
    integerType(1, 7),
    "5",
    "how many nodes vote at most; of an even number one does not, because it would be of no use",
    { shared: true },
  ),
  replaceAfterMs: setting(
    "REPLACE_AFTER",
    durationType(1_000, 365 * DAY_MS),
    "10m",
    "how long a node may be away until others take its votes, its files and its copies of shards",
    { shared: true },
  ),

  // The store.
  databasePath: setting(
    "DATABASE_PATH",
    path,
    "mycelium.db",
    "file of shard `main`, in the state directory unless absolute; others beside it as NAME.SHARD.db",
  ),
  diskReserveBytes: setting(
    "DISK_RESERVE",
    sizeType(0, 1_024 * GIB),
    "100 MiB",
    "free disk below which writes are refused",
    { shared: true },
  ),
  filesDiskBytes: setting(
    "FILES_DISK",
    sizeType(0, 1_048_576 * GIB),
    "10 GiB",
    "disk space for the network's files on this node (`mycelium file`)",
    { shared: true },
  ),
  servicesDiskBytes: setting(
    "SERVICES_DISK",
    sizeType(1_048_576, 1_048_576 * GIB),
    "1 GiB",
    "size of each service's database at which it takes no more rows",
    { shared: true },
  ),
  filesRateBytes: optionalSetting(
    "FILES_RATE",
    sizeType(65_536, 1_024 * GIB),
    "no limit",
    "bytes a second of files and releases that this node sends, and as many that it receives",
    { shared: true },
  ),
  readTimeoutMs: setting(
    "READ_TIMEOUT",
    durationType(10, DAY_MS),
    "30s",
    "time a reading statement may take",
    { shared: true },
  ),
  writeTimeoutMs: setting(
    "WRITE_TIMEOUT",
    durationType(10, DAY_MS),
    "1s",
    "how long a write or transaction may make others wait; `mycelium sql` on a node has 10 times as long, and while nobody waits a statement has 60 times as long",
    { shared: true },
  ),
  transactionTimeoutMs: setting(
    "TRANSACTION_TIMEOUT",
    seconds,
    "5m",
    "an open transaction is rolled back when its client sends nothing for this long",
    { shared: true },
  ),
  maxTransactions: setting(
    "MAX_TRANSACTIONS",
    integerType(1, 1_000_000),
    "1000",
    "interactive transactions open at once, half of them for one client",
    { shared: true },
  ),
  checkIntervalMs: setting(
    "CHECK_INTERVAL",
    durationType(1_000, 365 * DAY_MS),
    "1d",
    "how often each node reads its whole database to find damage; also soon after a start",
    { shared: true },
  ),

  // Links that broke.
  replicationRetryInitialMs: setting(
    "REPLICATION_RETRY_INITIAL",
    seconds,
    "1",
    "wait before the first reconnection",
  ),
  replicationRetryMaxMs: setting(
    "REPLICATION_RETRY_MAX",
    seconds,
    "60",
    "longest wait between reconnections",
  ),
  replicationRetryMultiplier: setting(
    "REPLICATION_RETRY_MULTIPLIER",
    numberType(1.01, 10),
    "2.0",
    "growth of that wait",
  ),

  // Backups.
  backupUrl: optionalSetting(
    "BACKUP_URL",
    backupPlace,
    "none: only `mycelium backup` makes copies",
    "where a copy of the database is saved regularly; nodes with the same place take turns",
  ),
  // A hostile validator could have all older copies removed within minutes, so others cannot set these two.
  backupIntervalMs: setting(
    "BACKUP_INTERVAL",
    durationType(MINUTE_MS, 365 * DAY_MS),
    "1d",
    "between these copies",
  ),
  backupKeep: setting(
    "BACKUP_KEEP",
    integerType(1, 100_000),
    "14",
    "copies kept there; older ones of this network are removed",
  ),
  backupLogIntervalMs: optionalSetting(
    "BACKUP_LOG_INTERVAL",
    durationType(1_000, DAY_MS),
    "none: `restore` can only return to a copy",
    "how often the log since the last copy is saved there, too, for `restore --at` any moment",
    { shared: true },
  ),
  backupEndpoint: optionalSetting(
    "BACKUP_ENDPOINT",
    bucketService,
    "Amazon's",
    "the S3 service of buckets",
  ),
  backupRegion: optionalSetting("BACKUP_REGION", word, "us-east-1", "region of buckets"),
  backupKeyId: optionalSetting("BACKUP_KEY_ID", word, "none", "id of the key to buckets", {
    secret: true,
  }),
  backupKey: optionalSetting("BACKUP_KEY", word, "none", "the secret key to buckets", {
    secret: true,
  }),

  // Updates.
  updateUrl: optionalSetting(
    "UPDATE_URL",
    releasePlace,
    "none: this node looks for no releases",
    "where releases are published",
  ),
  updateChannel: setting(
    "UPDATE_CHANNEL",
    choiceType("stable", "edge"),
    "stable",
    "the channel whose releases are installed",
    { shared: true },
  ),
  updateApproval: setting(
    "UPDATE_APPROVAL",
    choiceType("auto", "operator"),
    "auto",
    "how this node votes on a release it verified: at once, or by `mycelium update approve VERSION`",
  ),
  updateWindow: optionalSetting(
    "UPDATE_WINDOW",
    timeWindow,
    "always",
    "time of day in which this node may be updated",
    { shared: true },
  ),
  updateCheckIntervalMs: setting(
    "UPDATE_CHECK_INTERVAL",
    durationType(1_000, 30 * DAY_MS),
    "6h",
    "time between checks for a release",
    { shared: true },
  ),
  updateRoot: optionalSetting(
    "UPDATE_ROOT",
    path,
    "the one in the executable",
    "file of the trusted root of releases (root.json)",
  ),
  updateConfirmAfterMs: setting(
    "UPDATE_CONFIRM_AFTER",
    durationType(100, 60 * MINUTE_MS),
    "60s",
    "a new version is kept when it was healthy for this long",
  ),
  updateHealthIntervalMs: setting(
    "UPDATE_HEALTH_INTERVAL",
    durationType(50, MINUTE_MS),
    "10s",
    "time between health checks of a new version",
  ),
  updateMemoryMaxBytes: optionalSetting(
    "UPDATE_MEMORY_MAX",
    sizeType(GIB / 1_024, 1_024 * GIB),
    "three times that of the version before, at least 300 MiB",
    "memory (RSS) at which a new version is reverted",
  ),
} as const;

/** Every setting's value. */
export type Values = {
  readonly [Key in keyof typeof SETTINGS]: (typeof SETTINGS)[Key] extends Setting<infer T>
    ? T
    : never;
};
