// @ts-check
import * as file from '../vendor/htm-preact.js';

/** Preact and htm, with types: the only module that knows the file they come in. */
const preact = /** @type {PreactFile} */ (/** @type {unknown} */ (file));

export const {html, render, useState, useEffect, useLayoutEffect, useRef, useMemo, useCallback} = preact;
