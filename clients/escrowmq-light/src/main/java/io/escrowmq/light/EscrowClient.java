package io.escrowmq.light;

import io.escrowmq.light.internal.Address;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Signer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A client of EscrowMQ: one for an application, shared by all its threads, virtual ones too.
 *
 * <pre>{@code
 * try (EscrowClient client = EscrowClient.at("127.0.0.1:9876").start()) {
 *   client.listen(Listening.to("orders", "billing"), order -> bill(order.text()));
 *   client.send(Outgoing.to("orders", "one coffee"));
 * }
 * }</pre>
 *
 * <p>When an answer is missing, the client sends again until its time-out, and the broker stores
 * the message once. Methods throw {@link IllegalStateException} once the client is closed.
 */
public final class EscrowClient implements AutoCloseable {

  private final Session session;
  private final Sender sender;
  private final CheckBacks checkBacks;
  private final @Nullable Transactions transactions;
  private final Set<Subscription> subscriptions = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;

  private EscrowClient(Builder settings) {
    Transport transport =
        new Transport(
            settings.tls, settings.signer, settings.timeout, settings.events, settings.clock);
    Session.Ids ids = new Session.Ids();
    String clientId = "light-" + ProcessHandle.current().pid() + "-" + ids.next();
    Routes routes = new Routes(transport, settings.servers, clientId, this::asked);
    // Also without transactions: Apache RocketMQ passes replies only to producers.
    routes.brokers().produceAs(settings.producerGroup);
    this.checkBacks = new CheckBacks(transport);
    this.session =
        new Session(
            transport,
            routes,
            ids,
            clientId,
            settings.producerGroup,
            new ConcurrentHashMap<>(),
            new Replies());
    this.sender = new Sender(session);
    routes.start();
    this.transactions =
        settings.checkBack == null
            ? null
            : transactions(settings.producerGroup, settings.checkBack);
  }

  /**
   * The settings of a new client.
   *
   * @param servers their name server ports, {@code host:9876}; several separated by semicolons or
   *     commas
   * @throws IllegalArgumentException if that is no such list
   */
  public static Builder at(String servers) {
    return new Builder(servers);
  }

  /**
   * Sends a message, and waits until a broker has stored it.
   *
   * @throws ClientException if it is not known to be stored within the time-out
   */
  public Sent send(Outgoing message) {
    requireUsable();
    return Futures.await(
        sender.send(message, session.transport().deadline()), () -> "sending " + message);
  }

  /**
   * Sends a message without waiting. Only messages with one ordering key keep their order.
   *
   * @return completes on one of a few threads of this client, which callbacks share; fails with a
   *     {@link ClientException}, which is {@code BUSY} while 8,192 messages or 32 MiB are
   *     unanswered
   */
  public CompletableFuture<Sent> sendAsync(Outgoing message) {
    requireUsable();
    return sender.sendAsync(message);
  }

  /**
   * Sends messages together, and waits until all have ended. Each is stored or not by itself; for
   * all or none, {@link #begin} a transaction.
   *
   * @return a completed future for each message, in their order: {@code join()} gives the place or
   *     throws with its {@link ClientException} as the cause
   */
  public List<CompletableFuture<Sent>> sendEach(List<Outgoing> messages) {
    requireUsable();
    List<CompletableFuture<Sent>> all = sender.sendEach(messages);
    for (CompletableFuture<Sent> one : all) {
      Futures.await(
          one.handle((sent, failure) -> true), () -> "sending " + all.size() + " messages");
    }
    return Collections.unmodifiableList(all);
  }

  /**
   * Sends a message, and waits for the {@link Received#reply} of a listener.
   *
   * @param patience for both together
   * @throws ClientException {@code NO_REPLY} if the message is stored and no reply came in time;
   *     else as {@link #send}
   */
  public byte[] request(Outgoing message, Duration patience) {
    return new Wire(this).request(message, patience).body();
  }

  /**
   * Transactions of a producer group, and answers for them from now on: as {@link
   * Builder#transactions}, for an application that learns the group's name later, or has several.
   *
   * @throws IllegalStateException if this client answers for the group already
   */
  public Transactions transactions(String group, CheckBack answers) {
    Objects.requireNonNull(answers, "answers");
    // A half message of an official producer in this group has an id that the application never
    // chose: not to know it says nothing.
    answerFor(
        group,
        (key, held) ->
            held.topic().equals(Codes.TRANSACTION_TOPIC)
                ? answers.outcomeOf(key)
                : Outcome.UNKNOWN);
    return new Transactions(this, group, session.transport().timeout());
  }

  void answerFor(String group, CheckBacks.Answers answers) {
    requireUsable();
    checkBacks.add(Properties.checked("the producer group", group), answers);
    session.routes().brokers().produceAs(group);
    session.routes().brokers().keepAll(Codes.TRANSACTION_TOPIC);
  }

  Session session() {
    return session;
  }

  Sender sender() {
    return sender;
  }

  /**
   * A new transaction; nothing is sent before its first message.
   *
   * @param key names it for the {@link CheckBack}: unique within the producer group and never used
   *     again; 1 to 255 bytes of UTF-8
   * @throws IllegalStateException if the client was started without {@link Builder#transactions}
   */
  public Transaction begin(String key) {
    if (transactions == null) {
      throw new IllegalStateException(
          "nobody would answer for this transaction after a crash: start the client with transactions(group, checkBack)");
    }
    return transactions.begin(key);
  }

  /** Has a listener get messages one by one, until the subscription or the client is closed. */
  public Subscription listen(Listening listening, Listener<Received> listener) {
    return listen(listening, 1, messages -> listener.handle(messages.get(0)));
  }

  /**
   * Has a listener get the messages that are there, several at a time; it does not wait for more.
   * If it fails on several, it gets them again one by one.
   *
   * @param most 1 to 256; to 1,024 {@link Listening#byQueue} and for a broadcast
   */
  public Subscription listen(Listening listening, int most, Listener<List<Received>> listener) {
    int limit = listening.pops() ? Listening.MOST_AT_ONCE : Listening.MOST_PULLED;
    if (most < 1 || most > limit) {
      throw new IllegalArgumentException(
          "this listener gets 1 to " + limit + " messages at once, not " + most);
    }
    synchronized (subscriptions) {
      if (closing) {
        throw new IllegalStateException("the client is closed");
      }
      Subscription subscription =
          new Subscription(
              session, listening, new Workers.Calling(listener, most), subscriptions::remove);
      subscriptions.add(subscription);
      subscription.start();
      return subscription;
    }
  }

  private int asked(Link broker, Frame request) {
    switch (request.code()) {
      case Codes.PUSH_REPLY ->
          session.replies().arrived(new Received.Origin(session, broker), request);
      case Codes.CHECK_TRANSACTION -> checkBacks.asked(broker, request);
      case Codes.MEMBERS_CHANGED -> tell(request.field("consumerGroup"), request);
      case Codes.OFFSETS_RESET -> tell(request.field("group"), request);
      default -> {
        return Codes.NOT_SUPPORTED;
      }
    }
    return Codes.SUCCESS;
  }

  private void tell(String group, Frame request) {
    Member member = session.members().get(group);
    if (member != null) {
      member.told(request);
    }
  }

  /** Listeners that finish their last messages may still send. */
  void requireUsable() {
    if (session.transport().isClosed()
        || (closing && !(Thread.currentThread() instanceof Workers.Worker))) {
      throw new IllegalStateException("the client is closed");
    }
  }

  /**
   * Closes the subscriptions, waits for unanswered messages, and ends connections and threads; all
   * within about 20 s. What is unanswered then fails. Open transactions stay open, and brokers ask
   * another client about them. Called by a listener, it returns at once and does that in the
   * background.
   */
  @Override
  public void close() {
    synchronized (subscriptions) {
      closing = true;
    }
    subscriptions.forEach(Subscription::beginToClose);
    Closing.run(session.clock(), this::finish);
  }

  private void finish(long deadlineNanos) throws InterruptedException {
    try {
      for (Subscription subscription : subscriptions) {
        subscription.finish(deadlineNanos);
      }
      sender.drain(deadlineNanos);
    } finally {
      subscriptions.forEach(Subscription::abandon);
      session.transport().close();
      session.routes().close();
      sender.close();
      session.replies().close();
      checkBacks.close();
    }
  }

  static Duration positive(String what, Duration time) {
    if (time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(what + " is 1 ms to a day, not " + time);
    }
    return time;
  }

  /** Collects the settings. Not thread-safe. */
  public static final class Builder {

    private final List<Address> servers;
    private @Nullable Signer signer;
    private @Nullable SSLContext tls;
    private String producerGroup = "EMQ_LIGHT";
    private @Nullable CheckBack checkBack;
    private Duration timeout = Duration.ofSeconds(15);
    private ClientEvents events = new ClientEvents() {};
    private ClientClock clock = ClientClock.SYSTEM;

    private Builder(String servers) {
      List<String> each = Stream.of(servers.split("[;,]", -1)).filter(it -> !it.isBlank()).toList();
      this.servers =
          (each.isEmpty() ? List.of(servers) : each).stream().map(Address::parse).toList();
    }

    /** Signs every request, for servers that ask who their clients are. */
    public Builder user(String name, String secret) {
      if (name.isEmpty() || secret.isEmpty()) {
        throw new IllegalArgumentException("a user has a name and a secret; one of them is empty");
      }
      signer = new Signer(name, secret);
      return this;
    }

    /**
     * Encrypts every connection. A server's certificate must be trusted by the context, and name
     * the host under which the server is reached: that given here, and the one that it advertises.
     *
     * @param context {@code SSLContext.getDefault()}, or one with the bank's authority
     */
    public Builder tls(SSLContext context) {
      tls = Objects.requireNonNull(context, "context");
      return this;
    }

    /**
     * Allows {@link EscrowClient#begin}, and answers for the group's transactions from the start
     * on.
     *
     * @param group the producer group: all instances of one application, and no other
     */
    public Builder transactions(String group, CheckBack answers) {
      producerGroup = Properties.checked("the producer group", group);
      checkBack = Objects.requireNonNull(answers, "answers");
      return this;
    }

    /** The producer group under which operators see a client without {@link #transactions}. */
    public Builder name(String group) {
      if (checkBack == null) {
        producerGroup = Properties.checked("the producer group", group);
      }
      return this;
    }

    /** How long a request is tried: 15 s unless this is said, which outlasts an election. */
    public Builder timeout(Duration time) {
      timeout = positive("the time-out", time);
      return this;
    }

    /** Who hears what the client does. */
    public Builder events(ClientEvents listener) {
      events = Objects.requireNonNull(listener, "listener");
      return this;
    }

    /** Replaces the system clock, for tests. */
    Builder clock(ClientClock source) {
      clock = source;
      return this;
    }

    /** Begins to connect, and returns at once: no server has to be there yet. */
    public EscrowClient start() {
      return new EscrowClient(this);
    }
  }
}
