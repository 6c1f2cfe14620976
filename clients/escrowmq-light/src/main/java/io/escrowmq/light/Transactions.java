package io.escrowmq.light;

import io.escrowmq.light.internal.DecisionLinger;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Begins the transactions of one producer group. Thread-safe. */
public final class Transactions {

  private static final Logger log = LoggerFactory.getLogger(Transactions.class);
  private static final String LISTING = "listing the undecided transactions";

  private final EscrowClient client;
  private final String group;
  private final Duration timeout;
  private final boolean ordered;
  private final boolean uniqueKeys;
  private final Map<ServerChannel, DecisionLinger> lingers = new ConcurrentHashMap<>();
  private final AtomicBoolean warnedUnordered = new AtomicBoolean();

  Transactions(EscrowClient client, String group, Duration timeout) {
    this(client, group, timeout, false, false);
  }

  private Transactions(
      EscrowClient client, String group, Duration timeout, boolean ordered, boolean uniqueKeys) {
    this.client = client;
    this.group = group;
    this.timeout = timeout;
    this.ordered = ordered;
    this.uniqueKeys = uniqueKeys;
  }

  /**
   * Returns a copy with its own timeout for adding messages and for deciding. Useful because the
   * application holds database locks during those calls.
   */
  public Transactions timeout(Duration time) {
    return new Transactions(
        client, group, EscrowClient.checkDuration("the timeout", time), ordered, uniqueKeys);
  }

  /**
   * Returns a copy whose transactions become visible, for each topic and ordering key, in the order
   * in which they were held. The messages of a committed transaction wait until every earlier
   * ordered transaction with one of its keys is decided. A transaction's place is that of its last
   * message with an ordering key.
   *
   * <p>A server without this feature releases messages at their commit; the client logs one
   * warning.
   */
  public Transactions ordered() {
    return new Transactions(client, group, timeout, true, uniqueKeys);
  }

  /**
   * Returns a copy for an application that never begins two transactions with one key, not even
   * after a crash. Otherwise the first message for a resized topic waits until the key's former
   * brokers have been asked for the key.
   */
  public Transactions uniqueKeys() {
    return new Transactions(client, group, timeout, ordered, true);
  }

  /** See {@link EscrowClient#begin}. */
  public Transaction begin(String key) {
    client.requireUsable();
    return new Transaction(this, PropertyCodec.checked("the key of a transaction", key));
  }

  /**
   * Returns the keys of the open and parked transactions that hold a message, of all producer
   * groups on all brokers. Blocks. A transaction whose message was held before this call, and whose
   * key is absent from the result, is durably decided.
   *
   * @param keyPrefix the beginning of the keys, at least 8 characters
   * @throws ClientException unless every broker has responded; {@code REFUSED} with the code 3 if a
   *     server lacks this feature
   */
  public Set<String> undecidedKeys(String keyPrefix) {
    client.requireUsable();
    PublishedRoute route =
        ClientFutures.await(
            clientContext().topicRouteCache().query(ProtocolCodes.TRANSACTION_TOPIC),
            () -> LISTING);
    Set<String> keys = new HashSet<>();
    long shards = 1;
    for (PublishedRoute.BrokerQueues entry : route.brokerQueues()) {
      String cursor = "";
      do {
        InboundFrame page = undecidedPage(entry.broker(), keyPrefix, cursor);
        page.jsonElement().get("keys").items().forEach(key -> keys.add(key.text()));
        shards = Math.max(shards, page.number("shards"));
        cursor = page.field("cursor");
      } while (!cursor.isEmpty());
    }
    if (route.brokerQueues().size() < shards) {
      throw new ClientException(
          ClientException.Kind.UNAVAILABLE,
          "%s was not possible: the name server lists %s of %s brokers; retry when all are running"
              .formatted(LISTING, route.brokerQueues().size(), shards));
    }
    return keys;
  }

  private InboundFrame undecidedPage(ServerChannel broker, String keyPrefix, String cursor) {
    OutboundRequest request =
        new OutboundRequest(ProtocolCodes.LIST_UNDECIDED_TRANSACTIONS)
            .with("producerGroup", group)
            .with("keyPrefix", keyPrefix)
            .with("cursor", cursor);
    return ClientFutures.await(
        RetryingRequest.begin(
            clientContext().transport(),
            new RetryingRequest.FixedOperation(
                broker, request, LISTING, Set.of(), () -> true, true)),
        () -> LISTING);
  }

  boolean mayRepeatKeys() {
    return !uniqueKeys;
  }

  boolean isOrdered() {
    return ordered;
  }

  /** Warns once if the server that has held a message does not order transactions. */
  void checkOrdering(InboundFrame held) {
    if (ordered && held.field("ordered").isEmpty() && warnedUnordered.compareAndSet(false, true)) {
      log.warn(
          "A server does not support ordered transactions, so transactions of producer group {}"
              + " with the same ordering key may overtake each other. Upgrade the server.",
          group);
    }
  }

  DecisionLinger lingerOf(ServerChannel broker) {
    return lingers.computeIfAbsent(broker, unused -> new DecisionLinger());
  }

  String group() {
    return group;
  }

  ClientContext clientContext() {
    return client.clientContext();
  }

  MessageDispatcher messageDispatcher() {
    return client.messageDispatcher();
  }

  long deadline() {
    return clientContext().clock().nanos() + timeout.toNanos();
  }

  CompletableFuture<InboundFrame> send(
      ServerChannel broker,
      OutboundRequest request,
      String description,
      long deadline,
      boolean mayBlock) {
    return RetryingRequest.begin(
        clientContext().transport(),
        new RetryingRequest.FixedOperation(broker, request, description),
        deadline,
        mayBlock);
  }

  /** Sends a decision, under load together with the next request to the broker. Does not block. */
  CompletableFuture<InboundFrame> sendDeferred(
      ServerChannel broker, OutboundRequest decision, String description) {
    DecisionLinger linger = lingerOf(broker);
    ClientTransport transport = clientContext().transport();
    if (!linger.onDecision(transport.clock().nanos())) {
      return send(broker, decision, description, deadline(), false);
    }
    return RetryingRequest.begin(
        transport,
        new RetryingRequest.FixedOperation(broker, decision.with("deferrable", true), description),
        deadline(),
        connection ->
            linger.scheduleFlush(
                task -> transport.runLater(DecisionLinger.LINGER_MS, task), () -> flush(broker)));
  }

  private static void flush(ServerChannel broker) {
    ClientTcpConnection connection = broker.readyConnection();
    if (connection != null) {
      connection.flushLater();
    }
  }
}
