package io.escrowmq.http.api.routing;

import static io.escrowmq.http.api.routing.ShardResults.await;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.http.api.TransactionHandlers;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.cluster.TopicPlacement;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionMoves.KeyLookup;
import io.escrowmq.spi.protocol.transactions.TransactionMoves.Location;
import io.escrowmq.spi.storage.TimeSource;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one caller's transaction requests on the right shard. The key chooses the shard that opens a
 * transaction. As in the light client, the first message chooses the shard that holds all messages,
 * so the empty transaction may move once. An id or handle names no shard: all shards are asked, and
 * only one has the transaction. Blocks. Thread-safe.
 */
public final class TransactionRouter {

  private static final int CONFLICT = 409;
  private static final InetSocketAddress NO_ADDRESS = new InetSocketAddress(0);

  private final ShardDirectory directory;
  private final OutageNamingTransport transport;
  private final TimeSource time;

  /** Runs calls on shards, with the caller's identity. */
  public interface ShardTransport {
    /**
     * Starts a call, and throws nothing. The stage fails with {@code NOT_SERVING} only if the call
     * had no effect.
     */
    <R> CompletionStage<R> call(int shard, TransactionCall<R> call);
  }

  /** The shard that has a transaction, and the transaction's decision. */
  private record Holder(int shard, Optional<TransactionEntry.Decision> decision) {

    int requireOpen(String transaction) {
      if (decision.isPresent()) {
        throw new BrokerException(
            ErrorCode.TRANSACTION_DECIDED,
            "transaction "
                + transaction
                + (decision.get() == TransactionEntry.Decision.COMMIT
                    ? " was already committed"
                    : " was already rolled back"),
            "Begin a new transaction, with a new key.");
      }
      return shard;
    }
  }

  public TransactionRouter(ShardDirectory directory, ShardTransport transport, TimeSource time) {
    this.directory = directory;
    this.transport = new OutageNamingTransport(directory, transport);
    this.time = time;
  }

  /** Returns the result that a single server would give. */
  public <R> R route(TransactionCall<R> call) {
    return call.resultType().cast(ShardResults.retrying(time, () -> attempt(call)));
  }

  private Object attempt(TransactionCall<?> call) {
    return switch (call) {
      case TransactionCall.Open it -> open(it);
      case TransactionCall.Add it -> add(it);
      case TransactionCall.Messages it -> atHolder(it, it.id(), it.group());
      case TransactionCall.End it -> atHolder(it, it.id(), it.request().group());
      case TransactionCall.AnswerCheck it -> atHolder(it, it.handle(), it.group());
      case TransactionCall.OpenChecks it -> new OpenCheckLister(directory, transport).list(it);
      case TransactionCall.OpenRouted _,
          TransactionCall.Find _,
          TransactionCall.Locate _,
          TransactionCall.Move _,
          TransactionCall.Adopt _ ->
          throw new IllegalArgumentException("not a client's request: " + call);
    };
  }

  private TransactionHandlers.OpenResponse open(TransactionCall.Open call) {
    String group = JsonRequests.required("group", call.request().group());
    String key = JsonRequests.required("key", call.request().key());
    // The saga topic keeps its shards when the cluster grows, so a repeated key reaches the same
    // shard.
    TopicLayout homes = placementOf(SagaDesk.TOPIC).layout();
    int home = homes.shardOf(key).shard();
    TransactionCall.Find find = new TransactionCall.Find(group, key);
    KeyLookup atHome = await(transport.call(home, find));
    Optional<Map.Entry<Integer, KeyLookup>> known =
        atHome.location().isPresent()
            ? Optional.of(Map.entry(home, atHome))
            : findElsewhere(find, atHome.transactionId(), homes);
    if (known.isEmpty()) {
      return await(transport.call(home, new TransactionCall.OpenRouted(call.request())));
    }
    KeyLookup found = known.get().getValue();
    int _ = follow(known.get().getKey(), found.location().orElseThrow()).requireOpen(key);
    return new TransactionHandlers.OpenResponse(found.transactionId(), true);
  }

  /**
   * Finds a transaction that another shard has opened for a direct client, or whose move the key's
   * shard has forgotten.
   */
  private Optional<Map.Entry<Integer, KeyLookup>> findElsewhere(
      TransactionCall.Find find, String homeId, TopicLayout homes) {
    int home = homes.shardOf(find.key()).shard();
    List<Map.Entry<Integer, CompletionStage<KeyLookup>>> lookups = new ArrayList<>();
    IntStream.range(0, directory.brokers().size())
        .filter(shard -> shard != home)
        .forEach(shard -> {
          lookups.add(
              Map.entry(
                  shard,
                  transport
                      .call(shard, new TransactionCall.Locate(homeId, find.group()))
                      .thenApply(it -> new KeyLookup(homeId, Optional.of(it)))));
          lookups.add(Map.entry(shard, transport.call(shard, find)));
        });
    for (var lookup : lookups) {
      try {
        KeyLookup found = await(lookup.getValue());
        if (found.location().isPresent()) {
          return Optional.of(Map.entry(lookup.getKey(), found));
        }
      } catch (BrokerException | HttpProblemException e) {
        // An added shard is no key's home, so its failure must not stop all transactions.
        int shard = lookup.getKey();
        boolean optional =
            homes.queuesOf(shard) == 0
                && (ShardResults.has(e, ErrorCode.NOT_SERVING) || transport.isOutage(shard, e));
        if (!optional && !isUnknownToCaller(e)) {
          throw e;
        }
      }
    }
    return Optional.empty();
  }

  private static boolean isUnknownToCaller(RuntimeException failure) {
    return ShardResults.has(failure, ErrorCode.TRANSACTION_NOT_FOUND)
        || ShardResults.has(failure, ErrorCode.NO_PERMISSION);
  }

  private TopicPlacement placementOf(String topic) {
    return directory.knownPlacement(topic).orElseGet(() -> directory.readPlacement(topic));
  }

  private TransactionHandlers.AddResponse add(TransactionCall.Add call) {
    int _ = JsonRequests.required("sequence", call.request().sequence());
    String group = JsonRequests.required("group", call.request().group());
    SendRequest message =
        call.request().message(call.nowMs()).request(group, "", NO_ADDRESS, call.nowMs());
    try {
      return add(call, message, placementOf(message.topic()));
    } catch (BrokerException | HttpProblemException e) {
      // The placement was outdated, or a concurrent request has moved the transaction.
      if (Stream.of(
              ErrorCode.STALE_LAYOUT, ErrorCode.TOPIC_NOT_FOUND, ErrorCode.TRANSACTION_NOT_FOUND)
          .noneMatch(code -> ShardResults.has(e, code))) {
        throw e;
      }
      return add(call, message, directory.readPlacement(message.topic()));
    }
  }

  private TransactionHandlers.AddResponse add(
      TransactionCall.Add call, SendRequest message, TopicPlacement placement) {
    String id = call.id();
    String group = message.producerGroup();
    TopicLayout layout = placement.layout();
    int holder = locate(id, group).requireOpen(id);
    if (layout.queueCount() == 0 || message.topic().equals(SagaDesk.TOPIC)) {
      // Any shard refuses a topic without queues, and any shard forwards a saga's message.
      return await(transport.call(holder, call));
    }
    Optional<String> key = placement.partitionKey().apply(message.propertiesText());
    Optional<TopicLayout.Target> target = key.map(layout::queueOf);
    IntPredicate accepts =
        shard -> target.map(it -> it.shard() == shard).orElse(layout.queuesOf(shard) > 0);
    int wanted = target.orElseGet(() -> layout.shardOf(id)).shard();
    if (!accepts.test(holder)) {
      holder =
          follow(holder, await(transport.call(holder, new TransactionCall.Move(id, group, wanted))))
              .requireOpen(id);
    }
    if (accepts.test(holder)) {
      return addAt(holder, call, target);
    }
    List<JointServices.Held> held =
        await(transport.call(holder, new TransactionCall.Messages(id, group))).messages();
    // A message that was added before a resize may still be repeated.
    if (held.stream().anyMatch(it -> Objects.equals(it.sequence(), call.request().sequence()))) {
      return await(transport.call(holder, call));
    }
    int shard = holder;
    return key.filter(_ -> held.stream().anyMatch(it -> it.topic().equals(message.topic())))
        .flatMap(it -> addByEarlierLayout(shard, call, layout, it))
        .orElseThrow(() -> otherBroker(id, message.topic(), wanted, shard));
  }

  private TransactionHandlers.AddResponse addAt(
      int shard, TransactionCall.Add call, Optional<TopicLayout.Target> target) {
    return await(
        transport.call(
            shard,
            new TransactionCall.Add(
                call.id(), call.request(), call.trace(), call.nowMs(), target)));
  }

  /** The holder accepts an earlier layout for a key that the transaction used before a resize. */
  private Optional<TransactionHandlers.AddResponse> addByEarlierLayout(
      int holder, TransactionCall.Add call, TopicLayout layout, String key) {
    try {
      return layout.earlier().reversed().stream()
          .map(it -> it.queueOf(key))
          .filter(it -> it.shard() == holder)
          .findFirst()
          .map(it -> addAt(holder, call, Optional.of(it)));
    } catch (BrokerException | HttpProblemException e) {
      if (ShardResults.has(e, ErrorCode.STALE_LAYOUT)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private HttpProblemException otherBroker(String id, String topic, int wanted, int holder) {
    return new HttpProblemException(
        CONFLICT,
        "OTHER_BROKER",
        "The message for topic %s belongs to broker %s, but broker %s holds transaction %s; the message was not added"
            .formatted(topic, directory.brokers().get(wanted), directory.brokers().get(holder), id),
        "One broker holds all messages of a transaction. Add the message with an ordering key first, use one ordering key for each transaction, or place the topics on one broker.");
  }

  private Holder locate(String id, String group) {
    Map.Entry<Integer, Location> found =
        await(
            ShardResults.firstSuccess(
                directory.brokers().size(),
                shard ->
                    transport
                        .call(shard, new TransactionCall.Locate(id, group))
                        .thenApply(location -> Map.entry(shard, location))));
    return follow(found.getKey(), found.getValue());
  }

  /** Also completes a move, because the server that began the move may have failed. */
  private Holder follow(int shard, Location location) {
    return location
        .move()
        .map(move ->
            new Holder(
                move.toShard(),
                await(transport.call(move.toShard(), new TransactionCall.Adopt(move))).decision()))
        .orElseGet(() -> new Holder(shard, location.decision()));
  }

  private <R> R atHolder(TransactionCall<R> call, String id, @Nullable String group) {
    try {
      return await(
          ShardResults.firstSuccess(
              directory.brokers().size(), shard -> transport.call(shard, call)));
    } catch (BrokerException | HttpProblemException e) {
      // The failure of an unrelated shard hides the other shards' "not found".
      if (group == null
          || !(ShardResults.has(e, ErrorCode.TRANSACTION_NOT_FOUND)
              || ShardResults.has(e, ErrorCode.NOT_SERVING))) {
        throw e;
      }
      return await(transport.call(locateMoving(id, group).orElseThrow(() -> e).shard(), call));
    }
  }

  /** Finds a transaction that was between two shards. */
  private Optional<Holder> locateMoving(String id, String group) {
    try {
      return Optional.of(locate(id, group));
    } catch (BrokerException | HttpProblemException e) {
      if (isUnknownToCaller(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
