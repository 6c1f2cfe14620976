// @ts-check
import {html, useEffect, useErrorBoundary} from '../app/preact.js';
import {route} from '../app/router.js';
import {Problem, unexpected} from './problem.js';

/**
 * Replaces its content with the error if the content fails to render, until a retry or the next navigation. Preact
 * stops rendering the whole document after an error that no component catches.
 *
 * @param {{children: any}} props
 */
export function ErrorBoundary({children}) {
  const [error, reset] = useErrorBoundary(console.error);
  useEffect(() => (error ? route.listen(reset) : undefined), [error]);
  return error ? html`<${Problem} error=${unexpected(error)} retry=${reset} />` : children;
}
