package io.escrowmq.server.rest.servers;

import io.escrowmq.server.overview.LivePoint;
import io.escrowmq.server.overview.LivePointHistory;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/** Writes data points as server-sent events as they arrive. Not thread-safe. */
record LiveEventWriter(LivePointHistory history, OutputStream out, TimeSource time) {

  private static final JsonMapper JSON = new JsonMapper();

  /** The payload of the first event. */
  record Points(List<LivePoint> points) {}

  /**
   * Writes events until the history ends or the maximum duration has passed. While there are no new
   * points, writes a comment at each interval to keep the connection alive.
   */
  void write(Duration maxDuration, Duration keepAliveInterval)
      throws IOException, InterruptedException {
    LivePointHistory.Slice slice = history.all();
    event("history", new Points(slice.points()));

    long endNanos = time.nanos() + maxDuration.toNanos();
    while (!slice.ended() && time.nanos() - endNanos < 0) {
      slice = history.after(slice.until(), keepAliveInterval);
      for (LivePoint point : slice.points()) {
        event("point", point);
      }
      if (slice.points().isEmpty()) {
        send(": nothing new\n\n");
      }
    }
  }

  private void event(String name, Object data) throws IOException {
    send("event: " + name + "\ndata: " + JSON.writeValueAsString(data) + "\n\n");
  }

  private void send(String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.UTF_8));
    out.flush();
  }
}
