package io.escrowmq.clienttests.protocols;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The rules of a consumer group, each with the clients of every protocol to which it applies. */
@Tag("campaign")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class GroupRulesIT {
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final ServerUnderTest.Shared server = new PackagedServerSource().shared(List.of());
  private final RestClient rest =
      new RestClient(server, RestProtocol.ID, PackagedServer.ADMINISTRATOR);

  @AfterAll
  void stop() {
    server.close();
  }

  @ParameterizedTest
  @EnumSource
  void aNewGroupStartsAtItsStartPosition(GroupMember member) throws Exception {
    String name = topic(1);
    send(name, List.of("old"));
    long sentMs = System.currentTimeMillis();
    await().until(() -> System.currentTimeMillis() > sentMs);
    group(name, "'startFrom':'latest'");
    send(name, List.of("new"));
    List<String> seen = new CopyOnWriteArrayList<>();
    try (var _ = member.start(server, name, seen::add)) {
      await().atMost(DEADLINE).until(() -> seen.contains("new"));
      send(name, List.of("marker"));
      await().atMost(DEADLINE).until(() -> seen.contains("marker"));
    }
    assertThat(seen).containsExactly("new", "marker");
  }

  /** REST cannot report a failure, and the official POP consumer states its own delays. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          REMOTING_PULL  | 'retryDelays':['14s']               | 14
          GRPC           | 'retryDelays':['14s']               | 14
          HTTP           | 'retryDelays':['14s']               | 14
          LIGHT_POP      | 'retryDelays':['14s']               | 14
          LIGHT_BY_QUEUE | 'retryDelays':['14s']               | 14
          LIGHT_POP      | 'retryDelays':['4s'],'ordered':true | 4
          LIGHT_BY_QUEUE | 'retryDelays':['4s'],'ordered':true | 4
          HTTP           | 'retryDelays':[]                    | 10
          """)
  void aRetryWaitsForTheBackoffOfTheGroup(GroupMember member, String settings, int seconds)
      throws Exception {
    String name = topic(1);
    group(name, settings);
    send(name, List.of("m"));
    List<Long> attemptsMs = new CopyOnWriteArrayList<>();
    try (var _ =
        member.start(
            server,
            name,
            _ -> attemptsMs.add(System.currentTimeMillis()) && attemptsMs.size() > 1)) {
      await().atMost(DEADLINE).until(() -> attemptsMs.size() > 1);
    }
    assertThat(attemptsMs.get(1) - attemptsMs.get(0)).isGreaterThan(seconds * 1_000L - 100);
  }

  /** An official remoting consumer states its order with the type of its listener. */
  @ParameterizedTest
  @EnumSource(
      mode = EXCLUDE,
      names = {"REMOTING_PULL", "REMOTING_POP"})
  void noMessageOfAnOrderedGroupOvertakesAFailedOne(GroupMember member) throws Exception {
    String name = topic(1);
    group(name, "'ordered':true,'retryDelays':['1s']");
    send(name, numbers(3));
    List<String> seen = new CopyOnWriteArrayList<>();
    AtomicBoolean hasFailed = new AtomicBoolean();
    try (var _ = member.start(server, name, it -> seen.add(it) && hasFailed.getAndSet(true))) {
      await().atMost(DEADLINE).until(() -> seen.size() > 3);
    }
    assertThat(seen).containsExactly("0", "0", "1", "2");
  }

  @ParameterizedTest
  @CsvSource({
    "HTTP,LIGHT_BY_QUEUE",
    "REST,LIGHT_BY_QUEUE",
    "REMOTING_POP,LIGHT_BY_QUEUE",
    "GRPC,REMOTING_PULL",
    "LIGHT_POP,REMOTING_PULL"
  })
  void aGroupWithBothModesProcessesEachMessageOnce(GroupMember popping, GroupMember pulling)
      throws Exception {
    String name = topic(4);
    group(name, "'startFrom':'earliest'");
    List<String> seen = new CopyOnWriteArrayList<>();
    try (var _ = popping.start(server, name, seen::add);
        var _ = pulling.start(server, name, seen::add)) {
      send(name, numbers(60));
      await().atMost(DEADLINE).until(() -> seen.containsAll(numbers(60)));
    }
    assertThat(seen).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @EnumSource(names = {"HTTP", "REST"})
  void aMessageThatCrashesItsConsumerSparesItsBatch(GroupMember member) throws Exception {
    String name = topic(1);
    group(name, "'maxRetries':3");
    send(name, List.of("0", "poison", "1", "2"));
    List<String> done = new CopyOnWriteArrayList<>();
    try (var _ =
        member.poll(
            server, name, 32, 3_000, it -> !it.contains("poison") && done.addAll(it), false)) {
      await()
          .atMost(DEADLINE)
          .until(() -> done.containsAll(numbers(3)) && server.messages("%25DLQ%25" + name) > 0);
    }
    assertThat(server.messages("%25DLQ%25" + name)).isEqualTo(1);
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  private String topic(int queues) {
    String name = "rules-" + UUID.randomUUID();
    post("topics", "{'name':'%s','queues':%s}".formatted(name, queues));
    return name;
  }

  private void group(String name, String settings) {
    post("groups", "{'name':'%s',%s}".formatted(name, settings));
  }

  private void send(String topic, List<String> bodies) {
    bodies.forEach(it -> post("messages", "{'topic':'%s','body':'%s'}".formatted(topic, it)));
  }

  private void post(String path, String json) {
    String _ = rest.post("/api/v1/" + path, json.replace('\'', '"'));
  }
}
