package io.escrowmq.server.rest.forwarding;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.http.api.ContentType;
import io.escrowmq.server.rest.RestCaller;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/** A copy of a client's request without its body, which several threads can forward at once. */
record PeerRequest(
    String method,
    String path,
    Map<String, List<String>> parameters,
    Map<String, String> headers,
    String clientAddress,
    Duration timeout) {

  /** The request attribute with the timeout of the requests to other servers. */
  static final String TIMEOUT_ATTRIBUTE = PeerRequest.class.getName() + ".timeout";

  /** HEAD becomes GET, because merging needs the response bodies. */
  static PeerRequest of(HttpServletRequest request) {
    Map<String, List<String>> parameters = new LinkedHashMap<>();
    request.getParameterMap().forEach((name, values) -> parameters.put(name, List.of(values)));
    RestCaller caller = new RestCaller(request);
    Map<String, String> headers = new HashMap<>(caller.traceHeaders().properties());
    headers.put(HttpHeaders.CONTENT_TYPE, contentType(request));
    Optional.ofNullable(request.getHeader(HttpHeaders.AUTHORIZATION))
        .ifPresent(it -> headers.put(HttpHeaders.AUTHORIZATION, it));
    return new PeerRequest(
        request.getMethod().equals("HEAD") ? "GET" : request.getMethod(),
        request.getRequestURI(),
        parameters,
        headers,
        caller.address().getHostAddress(),
        request.getAttribute(TIMEOUT_ATTRIBUTE) instanceof Duration set
            ? set
            : PeerHttpClientProvider.TIMEOUT);
  }

  /** The type is always JSON. Only message bodies may use another charset than UTF-8. */
  private static String contentType(HttpServletRequest request) {
    return ContentType.of(request.getHeader(HttpHeaders.CONTENT_TYPE))
        .charset()
        .filter(_ -> request.getRequestURI().endsWith("/messages"))
        .map(charset -> "application/json; charset=" + charset.name())
        .orElse("application/json");
  }

  /** Returns a request of the same client to another route, without parameters. */
  PeerRequest to(String otherMethod, String otherPath) {
    return new PeerRequest(otherMethod, otherPath, Map.of(), headers, clientAddress, timeout);
  }

  /** Returns the request with changed parameters. An empty value removes the parameter. */
  PeerRequest with(Map<String, String> changes) {
    Map<String, List<String>> changed = new LinkedHashMap<>(parameters);
    changes.forEach(
        (name, value) -> changed.put(name, value.isEmpty() ? List.of() : List.of(value)));
    return new PeerRequest(method, path, changed, headers, clientAddress, timeout);
  }

  @Nullable String parameter(String name) {
    return parameters.getOrDefault(name, List.of()).stream().findFirst().orElse(null);
  }

  String query() {
    return parameters.entrySet().stream()
        .flatMap(it ->
            it.getValue().stream()
                .map(value ->
                    URLEncoder.encode(it.getKey(), UTF_8) + "=" + URLEncoder.encode(value, UTF_8)))
        .collect(Collectors.joining("&"));
  }

  /** Omits the credentials. */
  @Override
  public String toString() {
    return method + " " + path;
  }

  PeerRequest withHeader(String name, String value) {
    Map<String, String> changed = new HashMap<>(headers);
    changed.put(name, value);
    return new PeerRequest(method, path, parameters, changed, clientAddress, timeout);
  }
}
