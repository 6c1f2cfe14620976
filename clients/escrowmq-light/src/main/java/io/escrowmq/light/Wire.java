package io.escrowmq.light;

import io.escrowmq.light.internal.Address;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.Signer;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;

/**
 * Protocol-level access to a client. Intended only for EscrowMQ's own libraries of the same version, which must stay compatible with their behavior on the official client. Applications must not use this class, which may change in any release. Thread-safe; methods throw {@link ClientException}.
 */
public final class Wire {

  private static final long CARE_MS = 100;
  private static final int PREPARING_LOOKS = 100;
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final EscrowClient client;
  private final Session session;

  /**
   * Receives the queues of a topic that are assigned to a member, after each rebalance. Must not block.
   */
  @FunctionalInterface
  public interface Shares {
    void shared(String topic, List<QueueName> all, List<QueueName> mine);
  }

  /**
   * Creates an instance that uses the connections of a client.
   */
  public Wire(EscrowClient client) {
    this.client = client;
    this.session = client.session();
  }

  /**
   * Sets a property of any name, including reserved names such as the message id. Name and value may contain any character except the separators.
   */
  public static Outgoing with(Outgoing message, String name, String value) {
    if (name.isEmpty() || Properties.hasSeparator(name) || Properties.hasSeparator(value)) {
      throw new IllegalArgumentException(
          "the property '" + name + "' has no name, or a character U+0001 or U+0002: encode it");
    }
    return message.with(name, value);
  }

  /**
   * Sets a function that maps the number of queues on all brokers to the index of the target queue. The function must not block.
   */
  public static Outgoing in(Outgoing message, IntUnaryOperator choice) {
    return message.in(choice);
  }

  /**
   * Returns subscription settings for the topics, filters and mode of a group.
   */
  public static Listening listening(Group group) {
    return Listening.of(group);
  }

  /**
   * Returns the message with all the metadata that the broker delivered.
   */
  public static StoredMessage stored(Received message) {
    return message.stored();
  }

  /**
   * Returns the name of the delivering broker, or empty if the message was created for a test.
   */
  public static Optional<String> broker(Received message) {
    return message.broker();
  }

  /**
   * Returns the id of the client that received the message.
   */
  public static String receiver(Received message) {
    return message.origin().session().clientId();
  }

  /**
   * Returns the code of the last error response, or {@link Codes#NONE} if there was none.
   */
  public static int code(ClientException failure) {
    return failure.code();
  }

  /**
   * Stops a subscription from fetching and returns immediately. The subscription must still be closed.
   */
  public static void beginToClose(Subscription subscription) {
    subscription.beginToClose();
  }

  /**
   * Returns the message that {@link Received#reply} would send.
   */
  public static Outgoing replyTo(Received question, byte[] body) {
    return Replies.replyTo(question, body);
  }

  /**
   * Sends a reply through the broker that delivered a message. Returns false if the requester is gone.
   */
  public static boolean reply(Received question, Outgoing reply) {
    return Replies.send(question, reply);
  }

  /**
   * Sends a message to the broker that delivered another message, and waits. The message may be stored twice.
   */
  public static void sendBeside(Received other, Outgoing message) {
    Session session = other.origin().session();
    Request request =
        message.into(
            new Request(Codes.SEND),
            session.producerGroup(),
            Request.ANY_QUEUE,
            session.clock().nowMs(),
            session.ids().next());
    await(session.ask(other.origin().broker(), request, "sending " + message));
  }

  /**
   * Waits for a future that has its own timeout.
   */
  public static <T> T await(CompletableFuture<T> request) {
    return Futures.await(request, () -> "a request");
  }

  /**
   * Sends a reply and waits for a reply to that reply.
   * @param reply builds the reply from the correlation id that the confirming reply must carry
   * @return false if no confirming reply arrived in time
   */
  public static boolean exchange(
      Received question, Function<String, Outgoing> reply, Duration patience) {
    return question.origin().session().replies().exchange(question, reply, patience);
  }

  /**
   * Like {@link EscrowClient#request}, but returns the whole reply message.
   */
  public Received request(Outgoing message, Duration patience) {
    client.requireUsable();
    return session
        .replies()
        .request(
            session, client.sender(), message, EscrowClient.positive("the timeout", patience));
  }

  /**
   * Like {@link EscrowClient#send}, but neither waits for nor fails with other messages that have the same ordering key.
   */
  public Sent sendAlone(Outgoing message) {
    client.requireUsable();
    return Futures.await(client.sender().sendAlone(message), () -> "sending " + message);
  }

  /**
   * Whether no name server is reachable.
   */
  public boolean isCutOff() {
    return outage().isPresent();
  }

  /**
   * Returns the connection failure, including the address, if no name server is reachable.
   */
  public Optional<ClientException> outage() {
    return session.routes().outage();
  }

  /**
   * Like {@link EscrowClient#sendAsync}, but blocks while too many messages are in flight.
   */
  public CompletableFuture<Sent> sendPaced(Outgoing message) {
    client.requireUsable();
    return client.sender().sendPaced(message);
  }

  /**
   * Returns a future with the same outcome that completes on a callback thread, which the application may block.
   */
  public <T> CompletableFuture<T> told(CompletableFuture<T> outcome) {
    return client.sender().told(outcome);
  }

  /**
   * Connects to all brokers and waits briefly for the connections, so that the first message need not wait.
   */
  public void prepare() {
    Routes routes = session.routes();
    CompletableFuture<?> greeted =
        routes
            .ask(Codes.TRANSACTION_TOPIC)
            .thenCompose(all ->
                Futures.allEnded(
                    all.shares().stream()
                        .map(
                            it -> session.ask(it.broker(), routes.brokers().greeting(), "greeting"))
                        .toList()));
    for (int look = 0; look < PREPARING_LOOKS && routes.outage().isEmpty(); look++) {
      if (Futures.endsInTime(greeted, LOOK_NANOS)) {
        return;
      }
    }
  }

  /**
   * Returns a new unique message id.
   */
  public String newId() {
    return session.ids().next();
  }

  /**
   * Signs subsequent requests as another user. An empty name disables signing.
   */
  public void signAs(String user, String secret) {
    session.transport().signWith(user.isEmpty() ? null : new Signer(user, secret));
  }

  /**
   * Runs a non-blocking task after a delay, unless the client is closed by then.
   */
  public void later(Duration pause, Runnable task) {
    session.later(pause.toMillis(), task);
  }

  /**
   * Starts answering the check-backs for a producer group's single half messages.
   */
  public void answerFor(String group, Function<StoredMessage, Outcome> answers) {
    client.answerFor(
        group,
        (key, held) ->
            held.topic().equals(Codes.TRANSACTION_TOPIC) ? Outcome.UNKNOWN : answers.apply(held));
  }

  /**
   * Fetches a topic's readable queues from a name server, sorted. Returns an empty list if the topic does not exist.
   */
  public List<QueueName> readQueues(String topic) {
    return await(session.routes().ask(topic)).readQueues(topic);
  }

  /**
   * Returns a topic's writable queues, sorted. For a missing topic, returns the queues that the topic will have.
   */
  public CompletableFuture<List<QueueName>> writeQueues(String topic) {
    return session
        .routes()
        .forSending(topic, session.transport().deadline())
        .thenApply(route -> route.writeQueues(topic));
  }

  /**
   * Returns a random writable queue of a topic, preferring a healthy broker.
   */
  public CompletableFuture<QueueName> anyQueue(String topic) {
    return session
        .routes()
        .forSending(topic, session.transport().deadline())
        .thenApply(route -> {
          String broker = Link.choose(route.senders(), session.clock().random().nextInt()).name();
          List<QueueName> its =
              route.writeQueues(topic).stream().filter(it -> it.broker().equals(broker)).toList();
          return its.get(session.clock().random().nextInt(its.size()));
        });
  }

  /**
   * Fetches the names of the brokers that host a topic from a name server.
   */
  public List<String> brokers(String topic) {
    return await(session.routes().ask(topic)).shares().stream()
        .filter(Route.Share::listed)
        .map(it -> it.broker().name())
        .toList();
  }

  /**
   * Returns the address of a broker that has appeared in a route.
   */
  public Address address(String broker) {
    return session.routes().brokers().named(broker).address();
  }

  /**
   * Sends a request to a broker that has appeared in a route, and retries if no response arrives. Callbacks on the returned future must not block.
   * @param others additional response codes that count as success
   */
  public CompletableFuture<Frame> ask(
      String broker, Request request, String what, Set<Integer> others) {
    Exchange.Ask ask =
        new Exchange.Ask(
            session.routes().brokers().named(broker), request, what, others, () -> true);
    return request.limitMs() > Request.USUAL_LIMIT_MS
        ? session.askPatiently(ask)
        : Exchange.begin(session.transport(), ask);
  }

  /**
   * Like {@link #ask}, for an idempotent request that accepts only the success code.
   */
  public CompletableFuture<Frame> askRepeatable(String broker, Request request, String what) {
    Link link = session.routes().brokers().named(broker);
    return Exchange.begin(
        session.transport(), new Exchange.Ask(link, request, what, Set.of(), () -> true, true));
  }

  /**
   * Sends a request to any name server and waits. {@link Codes#NOTHING_STORED} counts as success.
   */
  public Frame askNameServer(Request request, String what) {
    return await(session.routes().ask(request, what, Codes.NOTHING_STORED));
  }

  /**
   * Joins a group whose queues are assigned among the members. Returns an action that leaves the group and waits for completion.
   */
  public Runnable join(Group group, Shares shares) {
    Member member = new Member(session, group, shares::shared);
    Future<?> care = session.transport().every(CARE_MS, () -> member.care(session.clock().nanos()));
    return () -> {
      care.cancel(false);
      await(member.leave());
    };
  }
}
