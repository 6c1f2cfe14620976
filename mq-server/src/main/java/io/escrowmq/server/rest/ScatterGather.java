package io.escrowmq.server.rest;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.spi.protocol.BrokerException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.util.NumberUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * A request that names no broker, with the operations by which a {@link MergeFunction} sends the
 * request to the brokers of a cluster.
 *
 * @param brokers all brokers, in a stable order
 * @param parameters returns the value of a query parameter, or null
 */
public record ScatterGather(
    List<String> brokers,
    String method,
    Function<String, @Nullable String> parameters,
    ByteBuffer body,
    BrokerTransport transport) {

  /**
   * Omits null fields from forwarded bodies. During a rolling upgrade, a broker of an earlier
   * release would refuse a field that it does not know.
   */
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .changeDefaultPropertyInclusion(it -> it.withValueInclusion(JsonInclude.Include.NON_NULL))
          .build();

  /** Forwards the current request to a broker, with the given body and changed parameters. */
  public interface BrokerTransport {
    BrokerResponse send(String broker, Map<String, String> parameters, byte[] body);
  }

  /**
   * Runs a merge function. If the function throws an HTTP problem, returns that problem as the
   * response.
   */
  public BrokerResponse run(MergeFunction function) {
    try {
      return function.merge(this);
    } catch (BrokerRefusalException e) {
      return e.response();
    } catch (HttpProblemException e) {
      return BrokerResponse.of(
          new ApiException(HttpStatus.valueOf(e.statusCode()), e.code(), e.detail(), e.hint()));
    } catch (BrokerException e) {
      return BrokerResponse.of(ApiException.of(e));
    }
  }

  /** Parses the request's body by the same rules as a controller. */
  public <T> T body(Class<T> type) {
    return JsonRequests.read(bodyBytes(), type);
  }

  /** Returns a copy of this request with a different body. */
  public ScatterGather withBody(Object changed) {
    return new ScatterGather(
        brokers, method, parameters, ByteBuffer.wrap(JSON.writeValueAsBytes(changed)), transport);
  }

  /** Sends the request to one broker. An unreachable broker yields an error response. */
  public BrokerResponse send(String broker) {
    return send(broker, Map.of());
  }

  /** Sends the request to one broker, with other values for some query parameters. */
  public BrokerResponse send(String broker, Map<String, String> changedParameters) {
    return transport.send(broker, changedParameters, bodyBytes());
  }

  /** Returns the value of a query parameter, unless it is absent or blank. */
  public Optional<String> parameter(String name) {
    return Optional.ofNullable(parameters.apply(name)).filter(it -> !it.isBlank());
  }

  public boolean isPreview() {
    return Boolean.parseBoolean(parameters.apply("preview"));
  }

  /** Returns the parameter {@code limit}. The brokers check its range. */
  public int limit(int defaultLimit) {
    try {
      return parameter("limit")
          .map(it -> NumberUtils.parseNumber(it, Integer.class))
          .orElse(defaultLimit);
    } catch (NumberFormatException _) {
      throw ApiException.invalid(
          "'limit' must be an integer", "Correct the parameter, or omit it.");
    }
  }

  /** Sends the request to all brokers at once. */
  public BrokerResponses gather() {
    return BrokerResponses.gather(brokers, this::send);
  }

  /**
   * Sends a read to all brokers at once, or a change to each broker in turn, and returns the
   * responses by broker name.
   */
  public Map<String, BrokerResponse> sendToAll(Map<String, String> changedParameters) {
    if (method.equals("GET")) {
      return BrokerResponses.gather(brokers, it -> send(it, changedParameters)).byBroker();
    }
    Map<String, BrokerResponse> responses = new LinkedHashMap<>();
    brokers.forEach(broker -> responses.put(broker, send(broker, changedParameters)));
    return responses;
  }

  private byte[] bodyBytes() {
    byte[] bytes = new byte[body.remaining()];
    body.duplicate().get(bytes);
    return bytes;
  }
}
