/**
 * Shapes: small checkers that turn `unknown` from outside into a typed value or a MALFORMED error that names the
 * field. Every decoder of peer or file bytes goes through one. Unknown keys are dropped, so that a newer peer may
 * add fields.
 */

import { MyceliumError } from "../../base/index.ts";
import { type CborValue, decodeCbor, encodeCbor } from "./cbor.ts";

/** A schema in the vocabulary of JSON Schema 2020-12. */
export type JsonSchema = Readonly<Record<string, unknown>>;

/** Returns the value as `T` or throws MALFORMED naming `path`. */
export interface Shape<T> {
  (value: unknown, path: string): T;
  /** The same rule for other programs; absent in shapes of what JSON cannot hold. */
  readonly schema?: JsonSchema | undefined;
  /** A map may lack this key. */
  readonly mayLack?: boolean;
  /** Name of the field in the data, if it has another one here. */
  readonly key?: string;
}
export type TypeOf<S> = S extends Shape<infer T> ? T : never;

type OptionalKeys<F> = {
  [K in keyof F]: undefined extends TypeOf<F[K]> ? K : never;
}[keyof F];
type ObjectOf<F> = { readonly [K in Exclude<keyof F, OptionalKeys<F>>]: TypeOf<F[K]> } & {
  readonly [K in OptionalKeys<F>]?: Exclude<TypeOf<F[K]>, undefined>;
};

export function malformed(path: string, needed: string, found: unknown): MyceliumError {
  const isShown = found === null || typeof found === "number";
  const kind = isShown ? String(found) : found instanceof Uint8Array ? "bytes" : typeof found;
  return new MyceliumError("MALFORMED", `Cannot read ${path}: found ${kind}, needed ${needed}`);
}

export function described<T>(
  schema: JsonSchema | undefined,
  check: Shape<T>,
  mayLack = false,
): Shape<T> {
  return Object.assign(check, { schema, mayLack });
}

/** A string of at most `lengthMax` UTF-16 units. */
export function text(lengthMax: number): Shape<string> {
  return described({ type: "string", maxLength: lengthMax }, (value, path) => {
    if (typeof value === "string" && value.length <= lengthMax) return value;
    throw malformed(path, `text of at most ${lengthMax} characters`, value);
  });
}

/** Text that fits a pattern. `needed` describes such a text in error messages. */
export function matching(pattern: RegExp, lengthMax: number, needed: string): Shape<string> {
  return mapped(text(lengthMax), (value, path) => {
    if (pattern.test(value)) return value;
    throw malformed(path, needed, value);
  });
}

/** A byte string of `sizeMin` to `sizeMax` bytes. */
export function bytes(sizeMax: number, sizeMin = 0): Shape<Uint8Array> {
  return (value, path) => {
    const fits = value instanceof Uint8Array && value.length <= sizeMax && value.length >= sizeMin;
    // A plain Uint8Array, never a Buffer, whose slice() would share memory.
    if (fits) return new Uint8Array(value.buffer, value.byteOffset, value.length);
    throw malformed(path, `${sizeMin} to ${sizeMax} bytes`, value);
  };
}

export function integer(min = 0, max: number = Number.MAX_SAFE_INTEGER): Shape<number> {
  return described({ type: "integer", minimum: min, maximum: max }, (value, path) => {
    if (typeof value === "number" && Number.isSafeInteger(value) && value >= min && value <= max) {
      return value;
    }
    throw malformed(path, `an integer from ${min} to ${max}`, value);
  });
}

export const finite: Shape<number> = described({ type: "number" }, (value, path) => {
  if (typeof value === "number" && Number.isFinite(value)) return value;
  throw malformed(path, "a finite number", value);
});

export const flag: Shape<boolean> = described({ type: "boolean" }, (value, path) => {
  if (typeof value === "boolean") return value;
  throw malformed(path, "true or false", value);
});

export function oneOf<const T extends string | number>(...allowed: readonly T[]): Shape<T> {
  return described({ enum: allowed }, (value, path) => {
    const match = allowed.find((candidate) => candidate === value);
    if (match !== undefined) return match;
    throw malformed(path, `one of ${allowed.join(", ")}`, value);
  });
}

export function list<T>(item: Shape<T>, countMax: number): Shape<readonly T[]> {
  const schema = { type: "array", items: item.schema, maxItems: countMax };
  return described(schema, (value, path) => {
    if (!Array.isArray(value) || value.length > countMax) {
      throw malformed(path, `a list of at most ${countMax}`, value);
    }
    return value.map((element, i) => item(element, `${path}[${i}]`));
  });
}

export function record<T>(item: Shape<T>, countMax: number): Shape<Readonly<Record<string, T>>> {
  const schema = {
    ...{ type: "object", additionalProperties: item.schema, maxProperties: countMax },
  };
  return described(schema, (value, path) => {
    if (!isPlainObject(value)) throw malformed(path, "a map", value);
    const entries = Object.entries(value);
    if (entries.length > countMax) throw malformed(path, `a map of at most ${countMax}`, value);
    return Object.fromEntries(
      entries.map(([key, element]) => [key, item(element, `${path}.${key}`)]),
    );
  });
}

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  const schema = shape.schema && { anyOf: [shape.schema, { type: "null" }] };
  return described(schema, (value, path) => (value === null ? null : shape(value, path)));
}

/** The shape of a key that may be absent. */
export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  const check = (value: unknown, path: string) =>
    value === undefined ? undefined : shape(value, path);
  return described(shape.schema, check, true);
}

/** The shape of a key that earlier releases do not write. If it is absent, it has the value `before`. */
export function added<T>(shape: Shape<T>, before: T): Shape<T> {
  const check = (value: unknown, path: string) =>
    value === undefined ? before : shape(value, path);
  return described(shape.schema && { ...shape.schema, default: before }, check, true);
}

/** The shape of a field that has the name `key` in the data. */
export function named<T>(key: string, shape: Shape<T>): Shape<T> {
  return Object.assign((value: unknown, path: string) => shape(value, path), shape, { key });
}

/** A map whose field `type` says which others it has. */
export function variants<V extends Readonly<Record<string, Shape<object>>>>(shapes: V) {
  type Variant = { [T in keyof V & string]: { readonly type: T } & TypeOf<V[T]> }[keyof V & string];
  return (value: unknown, path: string): Variant => {
    if (!isPlainObject(value)) throw malformed(path, "a map", value);
    const type = String(value["type"]);
    const shape = Object.hasOwn(shapes, type) ? shapes[type] : undefined;
    if (shape !== undefined) return { type, ...shape(value, path) } as Variant;
    throw malformed(`${path}.type`, `one of ${Object.keys(shapes).join(", ")}`, value["type"]);
  };
}

export function object<F extends Record<string, Shape<unknown>>>(fields: F): Shape<ObjectOf<F>> {
  const names = Object.keys(fields);
  const checks = names.map((name) => {
    const shape = fields[name] as Shape<unknown>;
    return { name, key: shape.key ?? name, shape };
  });
  const schema = {
    type: "object",
    properties: Object.fromEntries(names.map((name) => [name, fields[name]?.schema])),
    required: names.filter((name) => fields[name]?.mayLack !== true),
  };
  return described(schema, (value, path) => {
    if (!isPlainObject(value)) throw malformed(path, "a map", value);
    const result: Record<string, unknown> = {};
    for (const { key, name, shape } of checks) {
      const checked = shape(value[key], `${path}.${key}`);
      if (checked !== undefined) result[name] = checked;
    }
    return result as ObjectOf<F>;
  });
}

/** The shape of `T`, seen as a branded or narrower type: the only place where a brand is put on. */
export function mapped<T, U>(shape: Shape<T>, map: (value: T, path: string) => U): Shape<U> {
  const check = (value: unknown, path: string) => map(shape(value, path), path);
  return described(shape.schema, check, shape.mayLack);
}

function isPlainObject(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === "object" &&
    value !== null &&
    !Array.isArray(value) &&
    !ArrayBuffer.isView(value)
  );
}

/**
 * Encodes values of a shape as CBOR, and decodes them. `what` names the value in error messages. `decode` throws
 * MALFORMED, also for more than `sizeBytesMax`.
 */
export function codec<T>(shape: Shape<T>, what: string, sizeBytesMax = Number.POSITIVE_INFINITY) {
  return {
    encode: (value: T): Uint8Array => encodeCbor(value as CborValue),
    decode: (encoded: Uint8Array): T => {
      if (encoded.length <= sizeBytesMax) return shape(decodeCbor(encoded), what);
      throw malformed(what, `at most ${sizeBytesMax} bytes`, encoded);
    },
  };
}
