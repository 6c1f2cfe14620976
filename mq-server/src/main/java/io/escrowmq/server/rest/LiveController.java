package io.escrowmq.server.rest;

import io.escrowmq.server.overview.History;
import io.escrowmq.server.overview.LiveFigures;
import io.escrowmq.spi.protocol.security.Role;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Streams live metrics as server-sent events.
 */
@RestController
@Needs(Role.LOOK)
@RequestMapping("/api/v1/live")
final class LiveController {

  /**
   * Each watcher holds a connection.
   */
  private static final int MOST_WATCHERS = 500;

  /**
   * After this time the stream ends. The client reconnects automatically and is authenticated again.
   */
  private static final Duration LONGEST = Duration.ofMinutes(10);

  /**
   * Proxies close a connection that is idle for a minute.
   */
  private static final Duration LONGEST_SILENCE = Duration.ofSeconds(15);

  /**
   * With the value {@code no}, nginx forwards each event immediately instead of buffering several kilobytes (source: ngx_http_upstream.c).
   */
  static final String BUFFERING = "X-Accel-Buffering";

  private final Doors doors;
  private final LiveFigures figures;
  private final Semaphore places = new Semaphore(MOST_WATCHERS);

  LiveController(Doors doors, LiveFigures figures) {
    this.doors = doors;
    this.figures = figures;
  }

  /**
   * Streams an event {@code history} with the points of the last ten minutes, then an event {@code point} every two seconds.
   */
  @GetMapping
  void live(HttpServletResponse response) throws IOException {
    if (!places.tryAcquire()) {
      throw new ApiException(
          HttpStatus.TOO_MANY_REQUESTS,
          "TOO_MANY_WATCHERS",
          MOST_WATCHERS + " other clients are already watching the live metrics",
          "Close some pages, or read /actuator/prometheus.");
    }
    try {
      History history = figures.of(doors.current().identity().name());
      response.setContentType(MediaType.TEXT_EVENT_STREAM_VALUE);
      response.setHeader(HttpHeaders.CACHE_CONTROL, "no-store, no-transform");
      response.setHeader(BUFFERING, "no");
      new LiveEvents(history, response.getOutputStream()).write(LONGEST, LONGEST_SILENCE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      places.release();
    }
  }
}
