// The parts of the libraries below vendor/ that the console uses.

interface PreactFile {
  html(strings: TemplateStringsArray, ...values: any[]): any;
  render(tree: any, parent: HTMLElement): void;
  useState<S>(initial: S | (() => S)): [S, (next: S | ((before: S) => S)) => void];
  useEffect(effect: () => void | (() => void), inputs?: readonly unknown[]): void;
  useLayoutEffect(effect: () => void | (() => void), inputs?: readonly unknown[]): void;
  useRef<T>(initial: T): {current: T};
  useMemo<T>(make: () => T, inputs: readonly unknown[]): T;
  useCallback<F extends (...values: any[]) => any>(callback: F, inputs: readonly unknown[]): F;
  useErrorBoundary(report: (error: unknown) => void): [unknown, () => void];
}

declare class uPlot {
  constructor(options: object, data: Array<Array<number | null>>, target: HTMLElement);
  setData(data: Array<Array<number | null>>): void;
  setSize(size: {width: number; height: number}): void;
  destroy(): void;
}

type PrismTokens = string | {type: string; content: PrismTokens} | PrismTokens[];

interface PrismLibrary {
  languages: Record<string, object>;
  tokenize(text: string, grammar: object): PrismTokens;
}
