package io.escrowmq.protocol.http.routing;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.http.api.routing.SendRouter;
import io.escrowmq.http.api.routing.ShardResults;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.SendCall;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.cluster.TopicPlacement;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.TimeSource;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * When a send is routed again. The server's memory has a layout on shard 0, and the store a later
 * one on shards 1 and 2.
 */
final class ClusterSenderTest {

  private static final TopicLayout OLD = TopicLayout.first(List.of(1));
  private static final TopicLayout NEW = OLD.resized(List.of(0, 1, 1));
  private static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

  /** The calls, as shard/version. */
  private final List<String> calls = new ArrayList<>();

  private static <T> T fake(Class<T> type, BiFunction<String, Object[], Object> answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> answer.apply(method.getName(), arguments)));
  }

  /** Sends messages to shards that fail the first calls. */
  private List<CompletableFuture<SentOnce>> send(
      List<SendCall> messages, RuntimeException... failures) {
    BrokerRouter shards =
        fake(
            BrokerRouter.class,
            (_, arguments) -> {
              calls.add(arguments[0] + "/" + ((SendCall) arguments[3]).request().layoutVersion());
              return calls.size() <= failures.length
                  ? CompletableFuture.failedFuture(failures[calls.size() - 1])
                  : completedFuture(
                      new SentOnce.Stored(
                          new SendReceipt(0, calls.size(), List.of(), "", Optional.empty()),
                          false));
            });
    ShardDirectory directory =
        fake(
            ShardDirectory.class,
            (method, _) ->
                method.equals("knownPlacement") ? Optional.of(placement(OLD)) : placement(NEW));
    HttpCaller caller =
        new HttpCaller(
            ADDRESS,
            "",
            Optional.empty(),
            fake(BrokerServices.class, (name, _) -> name),
            () -> true);
    TimeSource stopped =
        fake(TimeSource.class, (method, _) -> method.equals("sleep") ? (Object) true : (Object) 0L);
    return new SendRouter(
            directory::knownPlacement, directory::readPlacement, stopped, Runnable::run)
        .send(ShardSend.of(shards, caller, messages), caller::isOpen);
  }

  private static TopicPlacement placement(TopicLayout layout) {
    return new TopicPlacement(
        layout, Set.of(), text -> MessageProperties.find(text, PropertyNames.ORDERING_KEY));
  }

  private static SendCall message(String orderingKey) {
    return new SendCall(
        PlainMessage.of("t", new byte[1]).withOrderingKey(orderingKey).request("g", "", ADDRESS, 0),
        Optional.empty());
  }

  private static BrokerException stale() {
    return new BrokerException(ErrorCode.STALE_LAYOUT, "stale", "");
  }

  @Test
  void refusedMessagesFollowTheNewLayoutInOrder() {
    assertThat(send(List.of(message("a"), message("a")), stale(), stale()))
        .extracting(it -> it.resultNow().receiptOrRefusal().queueOffset())
        .containsExactly(3L, 4L);
    assertThat(calls).containsExactly("0/1", "0/1", "2/2", "2/2");
  }

  @Test
  void anOvertakenMessageIsNotSentAgain() {
    assertThat(send(List.of(message("a"), message("a")), stale()).getFirst())
        .isCompletedExceptionally();
    assertThat(calls).hasSize(2);
  }

  @Test
  void anUnknownOutcomeIsNeverRepeated() {
    assertThat(
            send(
                List.of(message(""), message("")),
                ShardResults.outcomeUnknown("closed"),
                new BrokerException(ErrorCode.STORE_UNAVAILABLE, "failed", "")))
        .allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(calls).containsExactly("0/0", "0/0");
  }

  private static List<SendCall> idempotent(int count) {
    return IntStream.range(0, count)
        .mapToObj(
            it -> new SendCall(message("a").request(), Optional.of(SendKey.of("b").numbered(it))))
        .toList();
  }

  private static BrokerException notServing() {
    return new BrokerException(ErrorCode.NOT_SERVING, "down", "");
  }

  @Test
  void anIdempotencyKeyNeedsOnlyItsOwnShard() {
    assertThat(send(idempotent(1), stale()).getFirst()).isCompleted();
    assertThat(calls).containsExactly("0/1", "2/100000002");
  }

  @Test
  void anIdempotencyKeyThatItsShardCannotRuleOutIsLookedUpAtItsEarlierShard() {
    assertThat(send(idempotent(1), stale(), stale(), stale()).getFirst()).isCompleted();
    assertThat(calls).containsExactly("0/1", "2/100000002", "0/-2", "2/2");
  }

  @Test
  void withoutTheEarlierShardTheMessagesOfAKeyAreSentOneAtATime() {
    assertThat(send(idempotent(2), stale(), stale(), notServing(), notServing(), stale(), stale()))
        .extracting(it -> it.resultNow().receiptOrRefusal().queueOffset())
        .containsExactly(7L, 8L);
    assertThat(calls)
        .containsExactly("0/1", "0/1", "0/-2", "0/-2", "2/100000002", "0/-2", "2/2", "2/100000002");
  }

  @Test
  void aWaitingMessageFailsWithItsPredecessor() {
    RuntimeException unknown = ShardResults.outcomeUnknown("closed");
    assertThat(send(idempotent(2), stale(), stale(), unknown, unknown, stale(), unknown))
        .allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(calls).containsExactly("0/1", "0/1", "0/-2", "0/-2", "2/100000002", "0/-2");
  }
}
