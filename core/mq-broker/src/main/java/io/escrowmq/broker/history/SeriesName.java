package io.escrowmq.broker.history;

/**
 * Identifies the history of a broker, a topic or a consumer group.
 *
 * @param name empty for the broker
 */
public record SeriesName(Kind kind, String name) {

  /** The totals of the broker. */
  public static final SeriesName BROKER = new SeriesName(Kind.BROKER, "");

  /** The subject of a series. The names of the constants are part of the stored format. */
  public enum Kind {
    TOPIC,
    GROUP,
    BROKER
  }

  /** Returns the series of a topic. */
  public static SeriesName topic(String name) {
    return new SeriesName(Kind.TOPIC, name);
  }

  /** Returns the series of a consumer group. */
  public static SeriesName group(String name) {
    return new SeriesName(Kind.GROUP, name);
  }
}
