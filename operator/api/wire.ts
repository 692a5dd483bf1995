/**
 * A type of `@kubernetes/client-node` in its JSON form: times are strings, and names that are reserved words
 * in JavaScript have no leading underscore (`_from` is `from`).
 */
export type Wire<T> = T extends Date
  ? string
  : T extends readonly (infer Item)[]
    ? readonly Wire<Item>[]
    : T extends object
      ? { readonly [Key in keyof T as Key extends `_${infer Name}` ? Name : Key]: Wire<T[Key]> }
      : T;
