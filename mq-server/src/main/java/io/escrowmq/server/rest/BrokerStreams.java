package io.escrowmq.server.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import jakarta.servlet.http.HttpServletResponse;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.http.HttpResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;

/** The open, streamed responses of all brokers to one request. */
public final class BrokerStreams implements AutoCloseable {

  private static final List<String> FORWARDED_HEADERS =
      List.of(
          HttpHeaders.CONTENT_TYPE,
          HttpHeaders.CACHE_CONTROL,
          HttpHeaders.CONTENT_DISPOSITION,
          HttpHeaders.LOCATION,
          ResponseHeaders.PENDING_BROKERS,
          ResponseHeaders.BUFFERING,
          ResponseHeaders.TRAIL_COMPLETE,
          OmissionNotice.HEADER);

  private final Map<String, HttpResponse<InputStream>> streams = new ConcurrentHashMap<>();
  private final BrokerResponses statuses;

  /** Writes one response from the streams of several brokers. */
  public interface StreamMerge {
    void merge(BrokerStreams streams, HttpServletResponse response) throws IOException;
  }

  /** Relays the stream of the one broker that has a position in a queue. */
  public static final class OnlyMatch implements StreamMerge {
    @Override
    public void merge(BrokerStreams streams, HttpServletResponse response) throws IOException {
      relay(streams.of(streams.statuses.onlyOwner()), response);
    }
  }

  /** Opens the streams. The opener throws an {@link ApiException} for an unavailable broker. */
  public BrokerStreams(List<String> brokers, Function<String, HttpResponse<InputStream>> opener) {
    statuses =
        BrokerResponses.gather(
            brokers,
            broker -> {
              try {
                HttpResponse<InputStream> stream = opener.apply(broker);
                streams.put(broker, stream);
                return new BrokerResponse(
                    stream.statusCode(),
                    ApiException.TYPE,
                    stream.statusCode() == HttpStatus.OK.value()
                        ? ""
                        : new String(stream.body().readAllBytes(), UTF_8));
              } catch (ApiException e) {
                return BrokerResponse.of(e);
              } catch (IOException e) {
                return BrokerResponse.of(
                    ApiException.unavailable(
                        "NOT_SERVING",
                        "The response of broker " + broker + " was cut off: " + e,
                        "Retry the request."));
              }
            });
  }

  /** Returns the responses without the bodies of the successful ones. */
  public BrokerResponses statuses() {
    return statuses;
  }

  /** Returns the text of each answering broker, and copies the headers to the client's response. */
  public Map<String, BufferedReader> begin(HttpServletResponse response) {
    Map<String, BufferedReader> readers = new LinkedHashMap<>();
    for (String broker : statuses.answering()) {
      copyHeaders(of(broker), response);
      readers.put(broker, new BufferedReader(new InputStreamReader(of(broker).body(), UTF_8)));
    }
    return readers;
  }

  private HttpResponse<InputStream> of(String broker) {
    return Objects.requireNonNull(streams.get(broker));
  }

  /**
   * Streams a response of any length to the client. If the broker's response is cut off, so is the
   * client's.
   */
  public static void relay(HttpResponse<InputStream> from, HttpServletResponse to)
      throws IOException {
    to.setStatus(from.statusCode());
    copyHeaders(from, to);
    try (InputStream body = from.body()) {
      byte[] buffer = new byte[8192];
      for (int length = body.read(buffer); length >= 0; length = body.read(buffer)) {
        to.getOutputStream().write(buffer, 0, length);
        if (body.available() == 0) {
          to.getOutputStream().flush();
        }
      }
    }
  }

  /** A flag stays false if it is false on any broker. */
  private static void copyHeaders(HttpResponse<?> from, HttpServletResponse to) {
    for (String header : FORWARDED_HEADERS) {
      from.headers()
          .firstValue(header)
          .filter(_ -> !"false".equals(to.getHeader(header)))
          .ifPresent(value -> to.setHeader(header, value));
    }
  }

  @Override
  public void close() throws IOException {
    for (HttpResponse<InputStream> stream : streams.values()) {
      stream.body().close();
    }
  }
}
