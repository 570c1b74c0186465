/**
 * Declares the symbols for programs whose `lib` lacks "esnext.disposable". A reference to that library would fail in
 * TypeScript before 5.2.
 */
declare global {
  interface SymbolConstructor {
    readonly dispose: unique symbol;
    readonly asyncDispose: unique symbol;
  }
}

// Some browsers have no `Symbol.dispose`. Code that compilers emit for `using` then uses `Symbol.for`.
export const dispose: typeof Symbol.dispose = Symbol.dispose ?? Symbol.for("Symbol.dispose");
export const asyncDispose: typeof Symbol.asyncDispose =
  Symbol.asyncDispose ?? Symbol.for("Symbol.asyncDispose");
