package io.escrowmq.light;

import io.escrowmq.light.internal.Address;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Looks up topic routes on the name servers and caches them. Thread-safe and non-blocking.
 */
final class Routes implements Link.Owner {

  /**
   * An older route is still used while it is refreshed in the background.
   */
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * Short, because another name server can be tried.
   */
  private static final long ANSWER_MS = 1_000;

  private static final int MOST_TOPICS = 10_000;
  private static final long SWEEP_MS = 100;

  private final Transport transport;
  private final Brokers brokers;
  private final List<Link> nameServers = new ArrayList<>();
  private final Map<String, Known> known = new ConcurrentHashMap<>();
  private final Map<String, CompletableFuture<Route>> asking = new ConcurrentHashMap<>();
  private volatile Link favourite;

  private record Known(Route route, long sinceNanos) {}

  /**
   * Creates the cache without connecting.
   * @param clientId the id by which brokers know this client
   * @param requests handles requests from brokers; see {@link Link.Owner#asked}
   */
  Routes(Transport transport, List<Address> servers, String clientId, Brokers.Requests requests) {
    this.transport = transport;
    this.brokers = new Brokers(transport, clientId, requests, this::refresh);
    for (Address server : servers) {
      nameServers.add(new Link("name server", server, transport, this));
    }
    this.favourite = nameServers.get(transport.clock().random().nextInt(nameServers.size()));
  }

  /**
   * Starts connecting, so that the first message need not wait for a connection.
   */
  void start() {
    favourite.search();
    Future<?> unused = transport.every(SWEEP_MS, this::sweep);
  }

  ClientClock clock() {
    return transport.clock();
  }

  Brokers brokers() {
    return brokers;
  }

  /**
   * Returns a topic's route. {@link Route#NONE} is never cached, so it always reflects a current response of a name server.
   */
  CompletableFuture<Route> of(String topic) {
    Known found = known.get(topic);
    if (found == null) {
      return ask(topic);
    }
    if (transport.clock().nanos() - found.sinceNanos() > FRESH_NANOS) {
      refresh(topic);
    }
    return CompletableFuture.completedFuture(found.route());
  }

  /**
   * Returns a route with a broker that accepts messages for the topic and creates the topic if necessary.
   */
  CompletableFuture<Route> forSending(String topic, long deadlineNanos) {
    Known found = known.get(topic);
    if (found != null && !found.route().senders().isEmpty()) {
      return of(topic);
    }
    // The lookup is shared with other callers, whose deadlines differ from this one.
    CompletableFuture<Route> own = new CompletableFuture<>();
    long leftMs = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - transport.clock().nanos());
    Future<?> limit =
        transport.schedule(leftMs, () -> own.completeExceptionally(unanswered(topic)));
    Futures.then(
        askUntil(own, topic),
        (route, failure) -> {
          limit.cancel(false);
          Futures.complete(own, route, failure);
        });
    return own;
  }

  private ClientException unanswered(String topic) {
    Link asked = favourite;
    IOException why = asked.failure();
    return new ClientException(
        ClientException.Kind.UNAVAILABLE,
        "timed out looking up the route of topic %s; %s: %s"
            .formatted(topic, asked, why == null ? "no answer" : why),
        why);
  }

  private CompletableFuture<Route> askUntil(CompletableFuture<?> givenUp, String topic) {
    return ask(topic)
        .thenCompose(route ->
            route.exists()
                ? CompletableFuture.completedFuture(route)
                : of(Codes.TEMPLATE_TOPIC).thenApply(template -> template.forNew(topic)))
        .thenApply(route -> withSenders(topic, route))
        .exceptionallyCompose(failure -> {
          ClientException why = Futures.failureOf(failure);
          boolean goesOn = !givenUp.isDone() && !transport.isClosed();
          return goesOn && why.kind() == ClientException.Kind.UNAVAILABLE
              ? askUntil(givenUp, topic)
              : CompletableFuture.failedFuture(why);
        });
  }

  private static Route withSenders(String topic, Route route) {
    if (route.senders().isEmpty()) {
      String why =
          route.exists()
              ? " is not writable: give it the write permission"
              : " does not exist, and automatic creation is disabled: create it with ./mq" + " topic create";
      throw new ClientException(
          ClientException.Kind.REFUSED,
          route.exists() ? Codes.NO_PERMISSION : Codes.NO_TOPIC,
          "topic " + topic + why,
          null);
    }
    return route;
  }

  /**
   * Refreshes a route in the background. If no name server responds, the cached route is kept.
   */
  void refresh(String topic) {
    Future<?> unused = ask(topic);
  }

  /**
   * Fetches the current route from a name server, bypassing the cache.
   */
  CompletableFuture<Route> ask(String topic) {
    CompletableFuture<Route> mine = new CompletableFuture<>();
    CompletableFuture<Route> other = asking.putIfAbsent(topic, mine);
    if (other != null) {
      return other;
    }
    Futures.then(
        ask(routeRequest(topic), "asking where topic " + topic + " is", Codes.NO_TOPIC)
            .thenApply(answer -> learn(topic, answer)),
        (route, failure) -> {
          asking.remove(topic);
          Futures.complete(mine, route, failure);
        });
    return mine;
  }

  private Route learn(String topic, Frame answer) {
    Known before = known.get(topic);
    long nowNanos = transport.clock().nanos();
    Route route =
        answer.code() == Codes.NO_TOPIC
            ? Route.NONE
            : Route.parse(topic, answer.json(), brokers, nowNanos)
                .after(before == null ? Route.NONE : before.route(), nowNanos);
    if (known.size() >= MOST_TOPICS) {
      known.clear();
    }
    if (route.exists()) {
      known.put(topic, new Known(route, nowNanos));
    } else {
      known.remove(topic);
    }
    return route;
  }

  private static Request routeRequest(String topic) {
    return new Request(Codes.ROUTE).with("topic", topic).within(ANSWER_MS);
  }

  /**
   * Sends a request to any name server, retrying until the client's timeout.
   * @param other an additional response code that counts as success
   */
  CompletableFuture<Frame> ask(Request request, String what, int other) {
    return Exchange.begin(transport, new Question(request, what, other));
  }

  /**
   * Returns the connection failure if no name server is reachable.
   */
  Optional<ClientException> outage() {
    IOException why = favourite.failure();
    return why == null || nameServers.stream().anyMatch(link -> link.failure() == null)
        ? Optional.empty()
        : Optional.of(
            new ClientException(
                ClientException.Kind.UNAVAILABLE,
                "there is no connection to " + favourite + ": " + why,
                why));
  }

  boolean isClosed() {
    return transport.isClosed();
  }

  private final class Question implements Exchange.Task {
    private final Request request;
    private final String what;
    private final int other;

    Question(Request request, String what, int other) {
      this.request = request;
      this.what = what;
      this.other = other;
    }

    /**
     * Keeps the current name server while it is healthy; otherwise goes round-robin.
     */
    @Override
    public Link link() {
      Link last = favourite;
      Link next = last.isSound() ? last : Link.choose(nameServers, nameServers.indexOf(last) + 1);
      favourite = next;
      return next;
    }

    @Override
    public Request request(boolean repeated) {
      return request;
    }

    @Override
    public String what() {
      return what;
    }

    @Override
    public boolean isHarmless() {
      return true;
    }

    @Override
    public boolean expects(int code) {
      return code == Codes.SUCCESS || code == other;
    }
  }

  @Override
  public Request greeting() {
    return routeRequest(Codes.TEMPLATE_TOPIC);
  }

  @Override
  public int asked(Link from, Frame request) {
    return Codes.NOT_SUPPORTED;
  }

  /**
   * Does nothing, because the application configures the name server addresses.
   */
  @Override
  public void lookUp(Link link) {}

  private void sweep() {
    long now = transport.clock().nanos();
    nameServers.forEach(link -> link.sweep(now));
    brokers.sweep(now);
  }

  /**
   * Must be called after the transport is closed.
   */
  void close() {
    nameServers.forEach(Link::close);
    brokers.close();
  }
}
