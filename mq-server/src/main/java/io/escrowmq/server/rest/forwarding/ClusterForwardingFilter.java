package io.escrowmq.server.rest.forwarding;

import io.escrowmq.http.api.ContentType;
import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.jobs.PlannerClient;
import io.escrowmq.server.rest.AnsweredBy.RouteTarget;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.OmissionNotice;
import io.escrowmq.server.rest.QueryParameterCheck;
import io.escrowmq.server.rest.ResponseHeaders;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.forwarding.RouteResolver.Route;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Forwards requests between servers that share a store, so that any server can respond for any
 * broker. A request with the parameter {@code broker} goes to the server of that broker; without
 * the parameter, {@code AnsweredBy} determines the target. A topic is therefore created, changed or
 * deleted on all brokers unless one is named. An {@link ApiException} thrown here is rendered by
 * {@code BodyLimitFilter}.
 */
@Component
public final class ClusterForwardingFilter extends OncePerRequestFilter {

  private static final List<String> FORWARDED_HEADERS =
      List.of(
          HttpHeaders.CONTENT_TYPE,
          HttpHeaders.CACHE_CONTROL,
          HttpHeaders.CONTENT_DISPOSITION,
          ResponseHeaders.BUFFERING,
          ResponseHeaders.TRAIL_COMPLETE,
          OmissionNotice.HEADER);

  /** The request attribute with the timeout of the requests to other servers. */
  private static final String TIMEOUT_ATTRIBUTE =
      ClusterForwardingFilter.class.getName() + ".timeout";

  private final NodeLifecycle lifecycle;
  private final PeerHttpClientProvider peers;
  private final ForwardedRequestFilter forwardedRequestFilter;
  private final RouteResolver routeResolver;
  private final Duration plannerTimeout;

  /** The merge functions that have dependencies. */
  private final ObjectProvider<MergeFunction> mergeBeans;

  ClusterForwardingFilter(
      NodeLifecycle lifecycle,
      PeerHttpClientProvider peers,
      ForwardedRequestFilter forwardedRequestFilter,
      RouteResolver routeResolver,
      EscrowSettings settings,
      ObjectProvider<MergeFunction> mergeBeans) {
    this.lifecycle = lifecycle;
    this.peers = peers;
    this.forwardedRequestFilter = forwardedRequestFilter;
    this.routeResolver = routeResolver;
    this.plannerTimeout = PlannerClient.responseTimeout(settings.jobs().planTimeout());
    this.mergeBeans = mergeBeans;
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    if (!(lifecycle.node().orElse(null) instanceof ClusterServer cluster)) {
      chain.doFilter(request, response);
      return;
    }
    Route route = routeResolver.of(request);
    request.setAttribute(
        TIMEOUT_ATTRIBUTE, route.usesPlanner() ? plannerTimeout : PeerHttpClientProvider.TIMEOUT);
    if (route.answeredBy() != RouteTarget.THIS_SERVER) {
      // Forwarding and merging drop the brokers' response headers.
      QueryParameterCheck.reportIgnored(request, response, route.parameters());
    }
    switch (route.answeredBy()) {
      case THIS_SERVER -> chain.doFilter(request, response);
      case FIRST_BROKER ->
          routeToBroker(cluster, cluster.brokerOf(0), route, request, response, chain);
      case THIS_SERVER_FOR_ALL, ONE_BROKER, ANY_BROKER, EACH_BROKER -> {
        String broker = request.getParameter(BrokerResolver.BROKER);
        if (broker == null) {
          routeWithoutBroker(cluster, route, request, response, chain);
        } else {
          routeToBroker(cluster, broker, route, request, response, chain);
        }
      }
    }
  }

  private void routeWithoutBroker(
      ClusterServer cluster,
      Route route,
      HttpServletRequest request,
      HttpServletResponse response,
      FilterChain chain)
      throws ServletException, IOException {
    if (route.answeredBy() == RouteTarget.THIS_SERVER_FOR_ALL) {
      chain.doFilter(request, response);
    } else if (route.answeredBy() == RouteTarget.EACH_BROKER) {
      write(
          response,
          scatter(cluster, route.merge().orElse(MergeFunction.ReplicatedChange.class), request));
    } else if (route.answeredBy() == RouteTarget.ANY_BROKER) {
      String first = cluster.brokers().iterator().next();
      write(response, forward(cluster, first, request, new byte[0]));
    } else if (cluster.brokers().size() == 1) {
      String only = cluster.brokers().iterator().next();
      routeToBroker(
          cluster,
          only,
          route,
          new ParameterOverrideRequest(request, BrokerResolver.BROKER, only),
          response,
          chain);
    } else if (route.merge().isPresent()) {
      write(response, scatter(cluster, route.merge().get(), request));
    } else {
      throw new ApiException(
          HttpStatus.BAD_REQUEST,
          "BROKER_NEEDED",
          "Several servers share this store, and this request must name a broker",
          "Name one with ?broker= (command line: --broker): " + cluster.brokers() + ".");
    }
  }

  private void routeToBroker(
      ClusterServer cluster,
      String broker,
      Route route,
      HttpServletRequest request,
      HttpServletResponse response,
      FilterChain chain)
      throws ServletException, IOException {
    if (cluster.localBroker(broker).isPresent()) {
      chain.doFilter(request, response);
    } else if (route.streamed()) {
      streamFromBroker(cluster, broker, request, response);
    } else {
      write(response, forward(cluster, broker, request, request.getInputStream().readAllBytes()));
    }
  }

  /**
   * Streams a response of any length to the client. If the broker's response is cut off, so is this
   * one.
   */
  private void streamFromBroker(
      ClusterServer cluster,
      String broker,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException {
    HttpResponse<InputStream> brokerResponse =
        send(
            cluster,
            broker,
            request,
            request.getInputStream().readAllBytes(),
            BodyHandlers.ofInputStream());
    response.setStatus(brokerResponse.statusCode());
    for (String header : FORWARDED_HEADERS) {
      brokerResponse
          .headers()
          .firstValue(header)
          .ifPresent(value -> response.setHeader(header, value));
    }
    try (InputStream body = brokerResponse.body()) {
      copy(body, response.getOutputStream());
    }
  }

  /**
   * Returns the content type of a forwarded request, which is always JSON. The client's charset is
   * kept only for paths that end in {@code /messages}, because only message bodies may use another
   * charset than UTF-8.
   */
  private static String contentType(HttpServletRequest request) {
    return ContentType.of(request.getHeader(HttpHeaders.CONTENT_TYPE))
        .charset()
        .filter(_ -> request.getRequestURI().endsWith("/messages"))
        .map(charset -> "application/json; charset=" + charset.name())
        .orElse("application/json");
  }

  /** Copies the stream, and flushes whenever no more input is available. */
  private static void copy(InputStream from, OutputStream to) throws IOException {
    byte[] buffer = new byte[8192];
    for (int length = from.read(buffer); length >= 0; length = from.read(buffer)) {
      to.write(buffer, 0, length);
      if (from.available() == 0) {
        to.flush();
      }
    }
  }

  /**
   * Lets a merge function send the request to the brokers and combine their responses. HEAD is
   * forwarded as GET, because merging needs the response bodies.
   */
  private BrokerResponse scatter(
      ClusterServer cluster, Class<? extends MergeFunction> function, HttpServletRequest original)
      throws IOException {
    HttpServletRequest request =
        new HttpServletRequestWrapper(original) {
          @Override
          public String getMethod() {
            return super.getMethod().equals("HEAD") ? "GET" : super.getMethod();
          }
        };
    ScatterGather.BrokerTransport transport =
        (broker, parameters, body) -> {
          HttpServletRequest changed = request;
          for (Map.Entry<String, String> parameter : parameters.entrySet()) {
            changed =
                new ParameterOverrideRequest(changed, parameter.getKey(), parameter.getValue());
          }
          return forward(cluster, broker, changed, body);
        };
    ByteBuffer content = ByteBuffer.wrap(request.getInputStream().readAllBytes());
    return new ScatterGather(
            cluster.brokers(), request.getMethod(), request::getParameter, content, transport)
        .run(
            mergeBeans.stream()
                .filter(function::isInstance)
                .findFirst()
                .orElseGet(() -> BeanUtils.instantiateClass(function)));
  }

  private BrokerResponse forward(
      ClusterServer cluster, String broker, HttpServletRequest request, byte[] body) {
    try {
      HttpResponse<String> brokerResponse =
          send(cluster, broker, request, body, BodyHandlers.ofString());
      return new BrokerResponse(
          brokerResponse.statusCode(),
          brokerResponse.headers().firstValue("Content-Type").orElse("application/json"),
          brokerResponse.body());
    } catch (ApiException e) {
      return BrokerResponse.of(e);
    }
  }

  private <T> HttpResponse<T> send(
      ClusterServer cluster,
      String broker,
      HttpServletRequest request,
      byte[] body,
      BodyHandler<T> reader) {
    if (!cluster.brokers().contains(broker)) {
      throw ApiException.notFound(
          "BROKER_NOT_FOUND",
          "There is no broker " + broker,
          "The brokers are " + cluster.brokers() + ".");
    }
    ServerState server =
        cluster
            .serverOf(broker)
            .filter(it -> !it.http().isEmpty())
            .orElseThrow(() ->
                ApiException.unavailable(
                    "NOT_SERVING",
                    "No server serves broker " + broker + " at the moment",
                    "Retry in a few seconds; './mq cluster show' shows which server serves"
                        + " each broker."));
    try {
      return peers.http().send(forwarded(cluster, server, broker, request, body), reader);
    } catch (IOException e) {
      throw new ApiException(
          HttpStatus.BAD_GATEWAY,
          "NOT_SERVING",
          "Server " + server.name() + " at " + server.http() + " did not respond: " + e,
          "Retry in a few seconds: if the server is down, another server takes over its"
              + " brokers.");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UncheckedIOException(new IOException("interrupted", e));
    }
  }

  private HttpRequest forwarded(
      ClusterServer cluster,
      ServerState server,
      String broker,
      HttpServletRequest request,
      byte[] body) {
    StringBuilder query = new StringBuilder();
    for (Map.Entry<String, String[]> parameter : request.getParameterMap().entrySet()) {
      if (!parameter.getKey().equals(BrokerResolver.BROKER)) {
        for (String value : parameter.getValue()) {
          query.append(encode(parameter.getKey())).append('=').append(encode(value)).append('&');
        }
      }
    }
    query.append(BrokerResolver.BROKER).append('=').append(encode(broker));
    URI uri =
        URI.create(peers.scheme() + "://" + server.http() + request.getRequestURI() + "?" + query);
    HttpRequest.Builder forwarded =
        HttpRequest.newBuilder(uri)
            .timeout((Duration) request.getAttribute(TIMEOUT_ATTRIBUTE))
            .header("Content-Type", contentType(request))
            .method(request.getMethod(), BodyPublishers.ofByteArray(body));
    new RestCaller(request).traceHeaders().properties().forEach(forwarded::header);
    String user = request.getHeader(HttpHeaders.AUTHORIZATION);
    if (user != null) {
      forwarded.header(HttpHeaders.AUTHORIZATION, user);
    }
    forwardedRequestFilter
        .header(cluster, broker, request, uri)
        .ifPresent(client -> forwarded.header(ForwardedRequestFilter.HEADER, client));
    return forwarded.build();
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private static void write(HttpServletResponse response, BrokerResponse brokerResponse)
      throws IOException {
    response.setStatus(brokerResponse.status());
    response.setContentType(brokerResponse.type());
    response.getOutputStream().write(brokerResponse.body().getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Posts a body to a path of a broker's REST API, with the credentials of the original request.
   *
   * @throws ApiException if the broker is unavailable or rejects the call
   */
  public BrokerResponse post(
      ClusterServer cluster, String broker, HttpServletRequest original, String path, Record body) {
    HttpServletRequest request =
        new HttpServletRequestWrapper(original) {
          @Override
          public String getMethod() {
            return "POST";
          }

          @Override
          public String getRequestURI() {
            return getContextPath() + path;
          }
        };
    BrokerResponse response =
        forward(cluster, broker, request, JsonRequests.MAPPER.writeValueAsBytes(body));
    if (!response.ok()) {
      throw new ApiException(
          HttpStatus.valueOf(response.status()),
          response.text("code"),
          response.text("detail"),
          response.text("hint"));
    }
    return response;
  }
}
