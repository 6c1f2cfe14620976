package io.escrowmq.protocol.net;

/** The metric values and the in-flight requests of one listener. Thread-safe. */
public final class TrafficMetrics extends MetricValues<TrafficMetric> {

  private final InFlightRequestCounter requests = new InFlightRequestCounter();

  /** Starts with all values at zero. */
  public TrafficMetrics() {
    super(TrafficMetric.class);
  }

  /** The requests that {@link TcpListener#drain} waits for. */
  public InFlightRequestCounter requests() {
    return requests;
  }
}
