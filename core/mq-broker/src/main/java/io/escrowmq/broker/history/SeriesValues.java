package io.escrowmq.broker.history;

/**
 * The values of a series over one or more samples. No value is negative.
 *
 * @param in the accepted messages; for a group, those of its topics
 * @param out the deliveries to consumers
 * @param deadLetters the new dead letters
 * @param peakInPerMinute the highest rate of accepted messages in a sample
 * @param peakOutPerMinute the highest rate of deliveries in a sample
 * @param lag the highest lag in a sample
 * @param acknowledgeP50Us the highest median acknowledgement latency in a sample; 0 if unknown
 * @param acknowledgeP99Us the same for the 99th percentile
 */
public record SeriesValues(
    long in,
    long out,
    long deadLetters,
    long peakInPerMinute,
    long peakOutPerMinute,
    long lag,
    long acknowledgeP50Us,
    long acknowledgeP99Us) {

  /** The values of an idle series. */
  public static final SeriesValues ZERO = new SeriesValues(0, 0, 0, 0, 0, 0, 0, 0);

  /** Combines two periods: counts are added, and peaks are kept. */
  public SeriesValues merge(SeriesValues other) {
    return new SeriesValues(
        in + other.in,
        out + other.out,
        deadLetters + other.deadLetters,
        Math.max(peakInPerMinute, other.peakInPerMinute),
        Math.max(peakOutPerMinute, other.peakOutPerMinute),
        Math.max(lag, other.lag),
        Math.max(acknowledgeP50Us, other.acknowledgeP50Us),
        Math.max(acknowledgeP99Us, other.acknowledgeP99Us));
  }
}
