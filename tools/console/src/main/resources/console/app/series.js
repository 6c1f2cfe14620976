// @ts-check

/**
 * Returns a step for each point of a series, and a step without a point after each run of points, so that a chart
 * shows downtime as a gap.
 *
 * @param {Pick<HistorySeries, 'stepMinutes' | 'points'>} series
 * @returns {Array<{seconds: number, point?: HistoryPoint}>}
 */
export function withGaps({stepMinutes, points}) {
  return points.flatMap((point, index) => {
    const seconds = Date.parse(point.at) / 1000;
    const end = seconds + stepMinutes * 60;
    const next = points[index + 1];
    return next && Date.parse(next.at) / 1000 > end ? [{seconds, point}, {seconds: end}] : [{seconds, point}];
  });
}

/**
 * Reduces a series to the figure in its legend, ignoring gaps.
 *
 * @param {Array<number | null>} values
 * @param {'mean' | 'max' | 'total'} summary
 */
export function summarize(values, summary) {
  const present = values.filter((value) => value !== null);
  const total = present.reduce((sum, value) => sum + value, 0);
  return present.length === 0 ? null : {total, mean: total / present.length, max: Math.max(...present)}[summary];
}
