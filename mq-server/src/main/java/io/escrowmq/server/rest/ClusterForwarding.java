package io.escrowmq.server.rest;

import io.escrowmq.node.EscrowCluster;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.AnsweredBy.Who;
import io.escrowmq.server.rest.Routes.Route;
import io.escrowmq.server.rest.TopicController.TopicLoss;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.stereotype.Component;
import org.springframework.web.filter.OncePerRequestFilter;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Where servers share a store, any server answers for any broker: a request with the parameter
 * {@code broker} goes to the server that has it, and {@link AnsweredBy} says who answers one
 * without it. So a topic is created, changed or deleted on all brokers, unless one is named. An
 * {@link ApiException} is answered by {@code BodyLimits}.
 */
@Component
final class ClusterForwarding extends OncePerRequestFilter {

  private static final List<String> HANDED_ON =
      List.of(
          HttpHeaders.CONTENT_TYPE,
          HttpHeaders.CACHE_CONTROL,
          LiveController.BUFFERING,
          TransactionExport.TRAIL_COMPLETE,
          LeftOut.HEADER);

  private static final String PREVIEW = "preview";
  private static final String EXPECTED = "expected";
  private static final String CURSOR = "cursor";
  private static final JsonMapper JSON = new JsonMapper();

  private final NodeLifecycle lifecycle;
  private final PeerConnection peers;
  private final PassedOn passedOn;
  private final Routes routes;

  ClusterForwarding(
      NodeLifecycle lifecycle, PeerConnection peers, PassedOn passedOn, Routes routes) {
    this.lifecycle = lifecycle;
    this.peers = peers;
    this.passedOn = passedOn;
    this.routes = routes;
  }

  /** What a broker answered. */
  record Answer(int status, String type, String body) {

    static Answer of(ApiException e) {
      return new Answer(e.status().value(), ApiException.TYPE, e.json());
    }

    Answer with(String otherBody) {
      return new Answer(status, type, otherBody);
    }

    boolean ok() {
      return status / 100 == 2;
    }

    /** A member of a problem; all of another answer. */
    String text(String member) {
      try {
        return JSON.readTree(body).path(member).asString(body);
      } catch (JacksonException e) {
        return body;
      }
    }

    /** Whether the broker is now as the request wants it, be it that it was so before. */
    boolean asWished(String method) {
      return ok()
          || (method.equals("POST") && status == HttpStatus.CONFLICT.value())
          || (method.equals("DELETE") && status == HttpStatus.NOT_FOUND.value());
    }
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    if (!(lifecycle.node().orElse(null) instanceof EscrowCluster cluster)) {
      chain.doFilter(request, response);
      return;
    }
    Route route = routes.of(request);
    switch (route.answeredBy()) {
      case THIS_SERVER -> chain.doFilter(request, response);
      case FIRST_BROKER -> one(cluster, cluster.brokerOf(0), route, request, response, chain);
      case THIS_SERVER_FOR_ALL, ONE_BROKER, ANY_BROKER, EACH_BROKER -> {
        String broker = request.getParameter(Doors.BROKER);
        if (broker == null) {
          unnamed(cluster, route, request, response, chain);
        } else {
          one(cluster, broker, route, request, response, chain);
        }
      }
    }
  }

  private void unnamed(
      EscrowCluster cluster,
      Route route,
      HttpServletRequest request,
      HttpServletResponse response,
      FilterChain chain)
      throws ServletException, IOException {
    if (route.answeredBy() == Who.THIS_SERVER_FOR_ALL) {
      chain.doFilter(request, response);
    } else if (route.answeredBy() == Who.EACH_BROKER) {
      everywhere(cluster, request, response);
    } else if (route.answeredBy() == Who.ANY_BROKER) {
      String first = cluster.brokers().iterator().next();
      write(response, ask(cluster, first, request, new byte[0]));
    } else if (cluster.brokers().size() == 1) {
      String only = cluster.brokers().iterator().next();
      one(cluster, only, route, new WithParameter(request, Doors.BROKER, only), response, chain);
    } else if (StreamsEverywhere.covers(request.getMethod(), request.getRequestURI())) {
      StreamsEverywhere all =
          new StreamsEverywhere(
              cluster.brokers(), (name, body) -> ask(cluster, name, request, body));
      byte[] body = request.getInputStream().readAllBytes();
      write(response, all.answer(request.getMethod(), request.getRequestURI(), body));
    } else if (TransactionsEverywhere.covers(request.getMethod(), request.getRequestURI())) {
      TransactionsEverywhere all =
          new TransactionsEverywhere(
              cluster.brokers(),
              (name, cursor, body) ->
                  ask(cluster, name, new WithParameter(request, CURSOR, cursor), body));
      byte[] body = request.getInputStream().readAllBytes();
      write(response, all.answer(request.getRequestURI(), request.getParameter(CURSOR), body));
    } else {
      throw new ApiException(
          HttpStatus.BAD_REQUEST,
          "BROKER_NEEDED",
          "Several servers share this store, and each broker answers for itself",
          "Name one with ?broker= (command line: --broker): " + cluster.brokers() + ".");
    }
  }

  private void one(
      EscrowCluster cluster,
      String broker,
      Route route,
      HttpServletRequest request,
      HttpServletResponse response,
      FilterChain chain)
      throws ServletException, IOException {
    if (cluster.brokerHere(broker).isPresent()) {
      chain.doFilter(request, response);
    } else if (route.open()) {
      pass(cluster, broker, request, response);
    } else {
      write(response, ask(cluster, broker, request, request.getInputStream().readAllBytes()));
    }
  }

  /** Hands on an answer of any length as it comes; what breaks off there breaks off here. */
  private void pass(
      EscrowCluster cluster,
      String broker,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException {
    HttpResponse<InputStream> answer =
        send(cluster, broker, request, new byte[0], BodyHandlers.ofInputStream());
    response.setStatus(answer.statusCode());
    for (String header : HANDED_ON) {
      answer.headers().firstValue(header).ifPresent(value -> response.setHeader(header, value));
    }
    try (InputStream body = answer.body()) {
      copy(body, response.getOutputStream());
    }
  }

  /** What comes bit by bit goes on bit by bit. */
  private static void copy(InputStream from, OutputStream to) throws IOException {
    byte[] some = new byte[8192];
    for (int length = from.read(some); length >= 0; length = from.read(some)) {
      to.write(some, 0, length);
      if (from.available() == 0) {
        to.flush();
      }
    }
  }

  private void everywhere(
      EscrowCluster cluster, HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    byte[] body = request.getInputStream().readAllBytes();
    boolean preview = Boolean.parseBoolean(request.getParameter(PREVIEW));
    if (preview || request.getParameter(EXPECTED) != null) {
      Map<String, Answer> previews =
          all(cluster, new WithParameter(request, PREVIEW, Boolean.toString(true)), body);
      Answer loss = lossOfAll(request.getMethod(), previews.values());
      if (preview || !loss.ok()) {
        write(response, loss);
        return;
      }
      TopicLoss known = JSON.readValue(loss.body(), TopicLoss.class);
      Expected.require(Expected.parse(request.getParameter(EXPECTED)), known);
    }
    write(response, together(request.getMethod(), all(cluster, request, body)));
  }

  /** What all brokers together would lose, or why one of them does not say it. */
  private static Answer lossOfAll(String method, Collection<Answer> previews) {
    Optional<Answer> refusal = previews.stream().filter(it -> !it.asWished(method)).findFirst();
    List<TopicLoss> losses =
        previews.stream()
            .filter(Answer::ok)
            .map(it -> JSON.readValue(it.body(), TopicLoss.class))
            .toList();
    if (refusal.isPresent() || losses.isEmpty()) {
      return refusal.orElseGet(() -> previews.iterator().next());
    }
    String sum = JSON.writeValueAsString(TopicLoss.ofAll(losses));
    return new Answer(HttpStatus.OK.value(), MediaType.APPLICATION_JSON_VALUE, sum);
  }

  private Map<String, Answer> all(EscrowCluster cluster, HttpServletRequest request, byte[] body)
      throws IOException {
    Map<String, Answer> answers = new LinkedHashMap<>();
    for (String broker : cluster.brokers()) {
      answers.put(broker, ask(cluster, broker, request, body));
    }
    return answers;
  }

  /** A refusal is worth more attention than a success, and that more than "exists already". */
  private static Answer together(String method, Map<String, Answer> answers) {
    Map<String, Answer> refused = new LinkedHashMap<>(answers);
    refused.values().removeIf(answer -> answer.asWished(method));
    Answer first = answers.values().iterator().next();
    if (refused.isEmpty()) {
      return answers.values().stream().filter(Answer::ok).findFirst().orElse(first);
    }
    Answer worst = Collections.max(refused.values(), Comparator.comparingInt(Answer::status));
    if (refused.size() == answers.size()
        && refused.values().stream().allMatch(it -> it.status() == worst.status())) {
      return worst;
    }
    List<String> done = answers.keySet().stream().filter(it -> !refused.containsKey(it)).toList();
    String detail =
        refused.entrySet().stream()
            .map(it -> "broker " + it.getKey() + " refused: " + it.getValue().text("detail"))
            .collect(Collectors.joining("; "));
    return Answer.of(
        new ApiException(
            HttpStatus.valueOf(worst.status()),
            worst.text("code"),
            (done.isEmpty() ? "Done nowhere: " : "Done by " + String.join(", ", done) + " only: ")
                + detail,
            worst.text("hint")
                + " Then repeat the request: who has done it already does it no second time."));
  }

  private Answer ask(EscrowCluster cluster, String broker, HttpServletRequest request, byte[] body)
      throws IOException {
    try {
      HttpResponse<String> answer = send(cluster, broker, request, body, BodyHandlers.ofString());
      return new Answer(
          answer.statusCode(),
          answer.headers().firstValue("Content-Type").orElse("application/json"),
          answer.body());
    } catch (ApiException e) {
      return Answer.of(e);
    }
  }

  private <T> HttpResponse<T> send(
      EscrowCluster cluster,
      String broker,
      HttpServletRequest request,
      byte[] body,
      BodyHandler<T> reader)
      throws IOException {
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
                new ApiException(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "NOT_SERVING",
                    "No server serves broker " + broker + " at the moment",
                    "Ask again in some seconds; './mq cluster info' tells who serves what."));
    try {
      return peers.http().send(forwarded(cluster, server, broker, request, body), reader);
    } catch (IOException e) {
      throw new ApiException(
          HttpStatus.BAD_GATEWAY,
          "NOT_SERVING",
          "Server " + server.name() + " at " + server.http() + " does not answer: " + e,
          "Ask again in some seconds: another server takes its brokers over if it is gone.");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private HttpRequest forwarded(
      EscrowCluster cluster,
      ServerState server,
      String broker,
      HttpServletRequest request,
      byte[] body) {
    StringBuilder query = new StringBuilder();
    for (Map.Entry<String, String[]> parameter : request.getParameterMap().entrySet()) {
      if (!parameter.getKey().equals(Doors.BROKER)) {
        for (String value : parameter.getValue()) {
          query.append(encode(parameter.getKey())).append('=').append(encode(value)).append('&');
        }
      }
    }
    query.append(Doors.BROKER).append('=').append(encode(broker));
    URI uri =
        URI.create(peers.scheme() + "://" + server.http() + request.getRequestURI() + "?" + query);
    HttpRequest.Builder forwarded =
        HttpRequest.newBuilder(uri)
            .timeout(PeerConnection.PATIENCE)
            .header("Content-Type", "application/json")
            .method(request.getMethod(), BodyPublishers.ofByteArray(body));
    String user = request.getHeader(HttpHeaders.AUTHORIZATION);
    if (user != null) {
      forwarded.header(HttpHeaders.AUTHORIZATION, user);
    }
    passedOn
        .header(cluster, broker, request, uri)
        .ifPresent(client -> forwarded.header(PassedOn.HEADER, client));
    return forwarded.build();
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private static void write(HttpServletResponse response, Answer answer) throws IOException {
    response.setStatus(answer.status());
    response.setContentType(answer.type());
    response.getOutputStream().write(answer.body().getBytes(StandardCharsets.UTF_8));
  }
}
