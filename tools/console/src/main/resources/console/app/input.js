// @ts-check

/** The range of a time input. With a maximum, browsers end the year after four digits. */
export const TIME_RANGE = {min: '1974-01-01T00:00', max: '9999-12-31T23:59'};

const SIZE_UNITS = ['', 'K', 'M', 'G', 'T'];

/**
 * Converts the value of a time input to UTC; undefined if the value is incomplete or out of range.
 *
 * @param {string} local
 */
export function instantOf(local) {
  const at = new Date(local);
  return at >= new Date(TIME_RANGE.min) && at <= new Date(TIME_RANGE.max) ? at.toISOString() : undefined;
}

/**
 * Parses a number of bytes, or a size such as `10MB` with the server's units of 1,024; NaN for any other text.
 *
 * @param {string} text
 */
export function sizeOf(text) {
  const size = /^(\d+)\s*(?:B|([KMGT])I?B?)?$/.exec(text.trim().toUpperCase());
  return size ? Number(size[1]) * 1024 ** SIZE_UNITS.indexOf(size[2] ?? '') : NaN;
}

/**
 * Formats a size exactly, in the largest unit that {@link sizeOf} reads.
 *
 * @param {number} size in bytes, at least 1
 */
export function sizeText(size) {
  const power = Math.max(...SIZE_UNITS.map((_, index) => (size % 1024 ** index === 0 ? index : 0)));
  return `${size / 1024 ** power}${SIZE_UNITS[power]}B`;
}
