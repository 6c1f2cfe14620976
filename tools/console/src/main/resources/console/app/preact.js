// @ts-check
import * as file from '../vendor/htm-preact.js';

/** Preact and htm, with types. Only this module imports their file. */
const preact = /** @type {PreactFile} */ (/** @type {unknown} */ (file));

export const {html, render, useState, useEffect, useLayoutEffect, useRef, useMemo, useCallback, useErrorBoundary} = preact;
