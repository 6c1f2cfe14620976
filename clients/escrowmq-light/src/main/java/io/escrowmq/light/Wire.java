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
 * A client in the words of the protocol. Only for EscrowMQ's own libraries of the same version,
 * which have to keep what they once did with the official client. Applications must not use it: it
 * may change with any release. Thread-safe; methods throw {@link ClientException}.
 */
public final class Wire {

  private static final long CARE_MS = 100;
  private static final int PREPARING_LOOKS = 100;
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final EscrowClient client;
  private final Session session;

  /** Hears which queues of a topic are a member's, after each round. Must not block. */
  @FunctionalInterface
  public interface Shares {
    void shared(String topic, List<QueueName> all, List<QueueName> mine);
  }

  /** Over the connections of a client. */
  public Wire(EscrowClient client) {
    this.client = client;
    this.session = client.session();
  }

  /** With a property of any name, such as the message's id, and any text but the separators. */
  public static Outgoing with(Outgoing message, String name, String value) {
    if (name.isEmpty() || Properties.hasSeparator(name) || Properties.hasSeparator(value)) {
      throw new IllegalArgumentException(
          "the property '" + name + "' has no name, or a character U+0001 or U+0002: encode it");
    }
    return message.with(name, value);
  }

  /** In the queue whose number, of so many on all brokers, is chosen. The choice must not block. */
  public static Outgoing in(Outgoing message, IntUnaryOperator choice) {
    return message.in(choice);
  }

  /** A listening to what a group says. */
  public static Listening listening(Group group) {
    return Listening.of(group);
  }

  /** All that the broker said of it. */
  public static StoredMessage stored(Received message) {
    return message.stored();
  }

  /** The name of its broker; empty if it was made for a test. */
  public static Optional<String> broker(Received message) {
    return message.broker();
  }

  /** By which the client that got a message is known to brokers. */
  public static String receiver(Received message) {
    return message.origin().session().clientId();
  }

  /** The code of the last refusal; {@link Codes#NONE} if there was none. */
  public static int code(ClientException failure) {
    return failure.code();
  }

  /** Has a subscription take no further messages, and returns at once; it is still to be closed. */
  public static void beginToClose(Subscription subscription) {
    subscription.beginToClose();
  }

  /** What {@link Received#reply} would send. */
  public static Outgoing replyTo(Received question, byte[] body) {
    return Replies.replyTo(question, body);
  }

  /** Sends a reply by way of the broker that brought a message; false if nobody waits. */
  public static boolean reply(Received question, Outgoing reply) {
    return Replies.send(question, reply);
  }

  /** Sends a message to the broker that brought another one, and waits. It may be stored twice. */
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

  /** Waits for what ends by itself. */
  public static <T> T await(CompletableFuture<T> request) {
    return Futures.await(request, () -> "a request");
  }

  /**
   * Sends a reply, and waits for a reply to that.
   *
   * @param reply makes it, of the correlation id that its own reply is to have
   * @return false if none came in time
   */
  public static boolean exchange(
      Received question, Function<String, Outgoing> reply, Duration patience) {
    return question.origin().session().replies().exchange(question, reply, patience);
  }

  /** As {@link EscrowClient#request}, with the whole reply. */
  public Received request(Outgoing message, Duration patience) {
    client.requireUsable();
    return session
        .replies()
        .request(
            session, client.sender(), message, EscrowClient.positive("the patience", patience));
  }

  /**
   * As {@link EscrowClient#send}, but it neither waits for others with its ordering key, nor fails
   * with them.
   */
  public Sent sendAlone(Outgoing message) {
    client.requireUsable();
    return Futures.await(client.sender().sendAlone(message), () -> "sending " + message);
  }

  /** True while no name server takes a connection. */
  public boolean isCutOff() {
    return outage().isPresent();
  }

  /** Why, with the address. */
  public Optional<ClientException> outage() {
    return session.routes().outage();
  }

  /** As {@link EscrowClient#sendAsync}, but it waits while too many messages are unanswered. */
  public CompletableFuture<Sent> sendPaced(Outgoing message) {
    client.requireUsable();
    return client.sender().sendPaced(message);
  }

  /** The same outcome, on a thread that the application may hold up. */
  public <T> CompletableFuture<T> told(CompletableFuture<T> outcome) {
    return client.sender().told(outcome);
  }

  /** Connects to all brokers, and waits a moment for that: the first message need not. */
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

  /** For a message; nobody else has it. */
  public String newId() {
    return session.ids().next();
  }

  /** Signs as another user from now on; as nobody if the name is empty. */
  public void signAs(String user, String secret) {
    session.transport().signWith(user.isEmpty() ? null : new Signer(user, secret));
  }

  /** Runs a task that does not block after a pause, unless the client is closed. */
  public void later(Duration pause, Runnable task) {
    session.later(pause.toMillis(), task);
  }

  /** Answers the questions about a producer group's single half messages from now on. */
  public void answerFor(String group, Function<StoredMessage, Outcome> answers) {
    client.answerFor(
        group,
        (key, held) ->
            held.topic().equals(Codes.TRANSACTION_TOPIC) ? Outcome.UNKNOWN : answers.apply(held));
  }

  /**
   * The queues from which a topic is read, sorted, as a name server says now; none if it is
   * missing.
   */
  public List<QueueName> readQueues(String topic) {
    return await(session.routes().ask(topic)).readQueues(topic);
  }

  /** The queues that take a topic's messages, sorted; if it is missing, those that it will have. */
  public CompletableFuture<List<QueueName>> writeQueues(String topic) {
    return session
        .routes()
        .forSending(topic, session.transport().deadline())
        .thenApply(route -> route.writeQueues(topic));
  }

  /** Any queue that takes a topic's messages, on a broker that answers if there is one. */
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

  /** The names of the brokers that have a topic, as a name server says now. */
  public List<String> brokers(String topic) {
    return await(session.routes().ask(topic)).shares().stream()
        .filter(Route.Share::listed)
        .map(it -> it.broker().name())
        .toList();
  }

  /** Where a broker is that a route has named. */
  public Address address(String broker) {
    return session.routes().brokers().named(broker).address();
  }

  /**
   * Asks a broker that a route has named, again while an answer is missing. What is attached to the
   * answer must not block.
   *
   * @param others codes that are no failure either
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

  /** The same for a request that does no harm when it comes twice, and has to succeed. */
  public CompletableFuture<Frame> askRepeatable(String broker, Request request, String what) {
    Link link = session.routes().brokers().named(broker);
    return Exchange.begin(
        session.transport(), new Exchange.Ask(link, request, what, Set.of(), () -> true, true));
  }

  /** Asks any name server, and waits. {@link Codes#NOTHING_STORED} is no failure. */
  public Frame askNameServer(Request request, String what) {
    return await(session.routes().ask(request, what, Codes.NOTHING_STORED));
  }

  /** Joins a group whose members share out the queues. What this returns leaves it, and waits. */
  public Runnable join(Group group, Shares shares) {
    Member member = new Member(session, group, shares::shared);
    Future<?> care = session.transport().every(CARE_MS, () -> member.care(session.clock().nanos()));
    return () -> {
      care.cancel(false);
      await(member.leave());
    };
  }
}
