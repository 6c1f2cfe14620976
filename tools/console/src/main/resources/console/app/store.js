// @ts-check
import {useEffect, useState} from './preact.js';

/**
 * An observable value shared by components.
 *
 * @template T
 * @typedef {{get: () => T, set: (value: T) => void, listen: (listener: () => void) => () => void}} Store
 */

/**
 * @template T
 * @param {T} initial
 * @returns {Store<T>}
 */
export function store(initial) {
  let value = initial;
  /** @type {Set<() => void>} */
  const listeners = new Set();
  return {
    get: () => value,
    set(next) {
      if (next !== value) {
        value = next;
        [...listeners].forEach((listener) => listener());
      }
    },
    listen(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}

/**
 * Returns the value, and rerenders when it changes.
 *
 * @template T
 * @param {Store<T>} from
 * @returns {T}
 */
export function useStore(from) {
  const [value, setValue] = useState(from.get());
  useEffect(() => {
    const update = () => setValue(() => from.get());
    update();
    return from.listen(update);
  }, [from]);
  return value;
}
