package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.storage.TimeSource;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Rejects request bodies that are larger than any request of this API needs: immediately if the length is declared, otherwise when the limit is exceeded. Also rejects bodies that take too long to arrive.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 4)
final class BodyLimits extends OncePerRequestFilter {

  /**
   * The limit for all requests that do not carry a message.
   */
  static final long MOST_BYTES = 1 << 20;

  /**
   * Enough for 4 MiB of text in which JSON escapes every character, plus 1 MiB for the rest of the request.
   */
  static final long MOST_BYTES_OF_MESSAGE = 25L << 20;

  private static final Pattern MESSAGE = Pattern.compile("/api/v1/(transactions/[^/]+/)?messages");

  private static final long HEAP_PART = 16;

  /**
   * The time allowed from the end of the headers to the end of the body.
   */
  private static final Duration LONGEST = Duration.ofSeconds(60);

  private final BodyMemory memory = new BodyMemory(Runtime.getRuntime().maxMemory() / HEAP_PART);

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    long most =
        MESSAGE.matcher(request.getServletPath()).matches() ? MOST_BYTES_OF_MESSAGE : MOST_BYTES;
    if (request.getContentLengthLong() > most) {
      tooLong(most).write(response);
      return;
    }
    Limited limited = new Limited(request, most, memory);
    try {
      chain.doFilter(limited, response);
    } catch (ApiException e) {
      // Thrown by a filter. Exceptions from controllers are rendered by the exception handler.
      e.write(response);
    } finally {
      limited.done();
    }
  }

  private static ApiException tooLong(long most) {
    return new ApiException(
        HttpStatus.CONTENT_TOO_LARGE,
        "TOO_LONG",
        "The request's body is longer than the " + most + " bytes that are allowed here",
        "Send less in one request; docs/operating/limits.md lists the limits.");
  }

  private static ApiException tooSlow() {
    return new ApiException(
        HttpStatus.REQUEST_TIMEOUT,
        "TOO_SLOW",
        "The request's body was not complete within " + LONGEST.toSeconds() + " s",
        "Repeat the request, over a faster connection or with less in it.");
  }

  /**
   * A request whose body is counted as it is read.
   */
  private static final class Limited extends HttpServletRequestWrapper {

    private final long most;
    private final BodyMemory memory;
    private @Nullable Counted body;

    Limited(HttpServletRequest request, long most, BodyMemory memory) {
      super(request);
      this.most = most;
      this.memory = memory;
    }

    @Override
    public ServletInputStream getInputStream() throws IOException {
      Counted counted = body;
      if (counted == null) {
        counted = new Counted(super.getInputStream(), most, memory);
        body = counted;
      }
      return counted;
    }

    void done() {
      if (body != null) {
        body.done();
      }
    }
  }

  /**
   * Counts the bytes read, and reserves memory in steps so that small bodies reserve none.
   */
  private static final class Counted extends ServletInputStream {

    private static final long STEP_BYTES = 64 * 1024;

    private final ServletInputStream in;
    private final long most;
    private final BodyMemory memory;
    private final TimeSource time = TimeSource.system();
    private final long lastNanos = time.nanos() + LONGEST.toNanos();
    private long read;
    private long taken;

    Counted(ServletInputStream in, long most, BodyMemory memory) {
      this.in = in;
      this.most = most;
      this.memory = memory;
    }

    private int count(int bytes) {
      if (time.nanos() - lastNanos > 0) {
        throw tooSlow();
      }
      if (bytes > 0) {
        read += bytes;
        if (read > most) {
          throw tooLong(most);
        }
        while (read > taken + STEP_BYTES) {
          memory.take(STEP_BYTES);
          taken += STEP_BYTES;
        }
      }
      return bytes;
    }

    void done() {
      memory.giveBack(taken);
      taken = 0;
    }

    @Override
    public int read() throws IOException {
      int value = in.read();
      count(value < 0 ? 0 : 1);
      return value;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      return count(in.read(into, offset, length));
    }

    @Override
    public boolean isFinished() {
      return in.isFinished();
    }

    @Override
    public boolean isReady() {
      return in.isReady();
    }

    @Override
    public void setReadListener(ReadListener listener) {
      in.setReadListener(listener);
    }
  }
}
