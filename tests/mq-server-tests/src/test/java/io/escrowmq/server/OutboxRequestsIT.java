package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Sent;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Message;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Refusal;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Refused;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Report;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Resend;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Stored;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Target;
import io.escrowmq.light.internal.outbox.RemoteOutboxBrokers;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The requests of an outbox relay against real servers, and the operators' view of the relay. */
final class OutboxRequestsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Lease LEASE = new Lease("bank", 1, "host-1");
  private static final String TOPIC = "credits";

  @TempDir Path directory;

  @Test
  void twoNamesOfOneCommitlog() throws Exception {
    check(2, "--escrowmq.storage.type=commitlog", "--escrowmq.cluster.more-broker-names=second");
  }

  @Tag("campaign")
  @Test
  void twoReplicatedShards() throws Exception {
    String member;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      member = "127.0.0.1:" + socket.getLocalPort();
    }
    check(
        2,
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + member,
        "--escrowmq.cluster.shards=2",
        "--escrowmq.cluster.lease=30s");
  }

  @Tag("campaign")
  @Test
  void rocksDb() throws Exception {
    check(1, "--escrowmq.storage.type=rocksdb");
  }

  @Tag("campaign")
  @Test
  void jdbc() throws Exception {
    check(
        1,
        "--escrowmq.storage.type=jdbc",
        "--escrowmq.storage.jdbc.url=jdbc:h2:file:" + directory.resolve("h2"));
  }

  private void check(int brokerCount, String... settings) throws Exception {
    String url = "jdbc:h2:mem:" + directory.getFileName();
    Stream<String> outbox =
        Stream.of(
            "--escrowmq.outbox.shop.url=" + url,
            "--escrowmq.outbox.shop.topics=cred*," + Saga.TOPIC);
    try (Connection database = DriverManager.getConnection(url, "sa", "");
        RunningServer server =
            RunningServer.start(
                directory, Stream.concat(Stream.of(settings), outbox).toArray(String[]::new));
        EscrowClient client = EscrowClient.at(server.nameServer()).timeout(TIMEOUT).start()) {
      await()
          .atMost(TIMEOUT)
          .until(() -> new Wire(client).brokers(Saga.TOPIC).size() == brokerCount);
      await()
          .atMost(TIMEOUT)
          .until(() ->
              server
                      .request("POST", "/api/v1/topics", "{\"name\":\"credits\",\"queues\":4}")
                      .statusCode()
                  < 300);
      OutboxBrokers brokers = new RemoteOutboxBrokers(client);
      assertThat(brokers.brokers().get()).hasSize(brokerCount);
      assertThat(brokers.acceptedTopics(List.of(TOPIC)).get()).containsExactly(TOPIC);
      messagesGoWherePlainSendsGo(client, brokers);
      for (String broker : brokers.brokers().get()) {
        theLargestBatchStartsASaga(client, brokers, broker);
      }
      aCopyReadsThePositionWithoutChangingIt(brokers);
      aWakeUpArrives(brokers);
      operatorsSeeTheReport(server, brokers);
      theServerRelaysOnlyTheConfiguredTopics(server, client, database);
    }
  }

  private static void theServerRelaysOnlyTheConfiguredTopics(
      RunningServer server, EscrowClient client, Connection database) throws Exception {
    await()
        .atMost(TIMEOUT)
        .until(() ->
            server
                .get("/actuator/prometheus")
                .body()
                .contains("escrowmq_relay_stalled{name=\"shop\"} 1.0"));
    Outgoing allowed = Outgoing.to(TOPIC, "x").orderedBy("ann");
    Saga<String> saga = Saga.of("hello", String.class).step("greet", it -> it);
    long offset = client.send(allowed).offset();
    Sql.on(database).update(TableSchema.DEFAULT.script(DatabaseVendor.H2, ApplicationTable.OUTBOX));
    for (Outgoing message :
        List.of(
            allowed,
            Outgoing.to("created", "x"),
            Outgoing.to(Saga.TOPIC, saga.startOf("relayed", "x", new TextJson())))) {
      OutboxTable.create().send(database, message);
    }

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(
                    Sql.on(database)
                        .query(
                            "select reason from escrow_outbox order by id", it -> it.getString(1)))
                .satisfiesExactly(
                    it -> assertThat(it).contains("created", "escrowmq.outbox.shop.topics"),
                    it -> assertThat(it).contains("greet", "escrowmq.outbox.shop.topics")));
    assertThat(client.send(allowed).offset()).isEqualTo(offset + 2);
  }

  private static void aCopyReadsThePositionWithoutChangingIt(OutboxBrokers brokers)
      throws Exception {
    OutboxBrokers.Lease unclaimed = new OutboxBrokers.Lease(LEASE.source(), 1, "none");
    for (String broker : brokers.brokers().get()) {
      OutboxBrokers.Position position = brokers.claim(broker, LEASE).get();
      assertThat(brokers.isInUse(broker, unclaimed, 0).get()).isNotEqualTo(Optional.of(true));
      assertThat(
              brokers
                  .append(broker, unclaimed, Long.MAX_VALUE, ByteBuffer.allocate(0), List.of())
                  .get())
          .isEqualTo(new OutboxBrokers.Fenced(position));
    }
  }

  private static void messagesGoWherePlainSendsGo(EscrowClient client, OutboxBrokers brokers)
      throws Exception {
    Map<String, Long> sequences = new HashMap<>();
    for (String broker : brokers.brokers().get()) {
      sequences.put(broker, brokers.claim(broker, LEASE).get().sequence());
    }
    for (int key = 0; key < 8; key++) {
      Outgoing outgoing = Outgoing.to(TOPIC, "x").orderedBy("account-" + key);
      Sent before = client.send(outgoing);
      Target target = brokers.route(TOPIC).get().targetOf(Wire.properties(outgoing));
      long next = sequences.merge(target.broker(), 1L, Long::sum);
      for (int attempt = 0; attempt < 2; attempt++) {
        assertThat(
                brokers
                    .append(
                        target.broker(),
                        LEASE,
                        next - 1,
                        UTF_8.encode("row"),
                        List.of(message(outgoing, target.queue())))
                    .get())
            .isEqualTo(new Stored(next));
      }
      assertThat(client.send(outgoing).offset()).isEqualTo(before.offset() + 2);
    }
  }

  private static void theLargestBatchStartsASaga(
      EscrowClient client, OutboxBrokers brokers, String broker) throws Exception {
    Saga<String> saga = Saga.of("hello", String.class).step("greet", it -> it);
    List<Message> messages =
        new ArrayList<>(
            Collections.nCopies(
                OutboxBrokers.MAX_BATCH_MESSAGES, message(Outgoing.to("created", "x"), -1)));
    ByteBuffer identity = ByteBuffer.allocate(OutboxBrokers.MAX_IDENTITY_BYTES);
    long sequence = brokers.claim(broker, LEASE).get().sequence();

    messages.set(7, message(Outgoing.to(Saga.TOPIC, "no start"), -1));
    Refused refused = (Refused) brokers.append(broker, LEASE, sequence, identity, messages).get();
    assertThat(refused.refusals()).extracting(Refusal::index).containsExactly(7);

    messages.set(
        7, message(Outgoing.to(Saga.TOPIC, saga.startOf(broker, "x", new TextJson())), -1));
    assertThat(brokers.append(broker, LEASE, refused.sequence(), identity, messages).get())
        .isInstanceOf(Stored.class);
    assertThat(brokers.claim(broker, LEASE).get().lastBatch()).isEqualTo(identity);
    EscrowSagas sagas = new EscrowSagas(client, new TextJson());
    await().atMost(TIMEOUT).until(() -> sagas.state(saga, broker).isPresent());
  }

  private static void aWakeUpArrives(OutboxBrokers brokers) throws Exception {
    CompletableFuture<?>[] waits =
        brokers.brokers().get().stream()
            .map(it -> brokers.awaitWake(it, LEASE, OutboxBrokers.MAX_WAIT))
            .toArray(CompletableFuture<?>[]::new);
    brokers.wake(LEASE.source());
    assertThat(CompletableFuture.anyOf(waits).get()).isEqualTo(true);
  }

  private static void operatorsSeeTheReport(RunningServer server, OutboxBrokers brokers)
      throws Exception {
    assertThat(report(brokers, 0)).isEmpty();
    assertThat(mq(server, "rejected", "bank"))
        .containsPattern("A1 +orders +pay-1 +ann .* too large")
        .contains("can list: 2");
    assertThat(mq(server, "resend", "bank")).contains("either message ids or --all");
    assertThat(mq(server, "resend", "bank", "B2")).contains("no rejected row");
    assertThat(mq(server, "resend", "bank", "A1")).contains("next report: 1");
    Resend resend = report(brokers, 0).getFirst();
    assertThat(resend.messageIds()).containsExactly("A1");
    assertThat(report(brokers, resend.id())).isEmpty();
    assertThat(mq(server, "resend", "bank", "--all")).contains("next report: 3");
    assertThat(report(brokers, resend.id()).getFirst().messageIds()).isEmpty();
    assertThat(mq(server, "list"))
        .containsOnlyOnce("payments")
        .containsPattern(
            "bank +payments +12 .* 3 .*host-1 +OUTBOX_BEHIND,OUTBOX_REJECTED no route");
    assertThat(server.get("/api/v1/overview?broker=" + brokers.brokers().get().getFirst()).body())
        .contains("OUTBOX_NOT_SENDING", "OUTBOX_REJECTED");
    assertThat(server.get("/actuator/prometheus").body())
        .contains("escrowmq_relay_waiting_rows{name=\"payments\",source=\"bank\"} 12.0");

    assertThat(mq(server, "assign", "bank", "ann")).contains("existing user");
    assertThat(
            server
                .request("PUT", "/api/v1/users/ann", "{\"secret\":\"secret-of-ann-1234\"}")
                .body())
        .contains("\"ann\"");
    assertThat(mq(server, "assign", "bank", "ann")).contains("belongs to ann");
    assertThat(server.json("/api/v1/outboxes").at("/outboxes/0/user").asString()).isEqualTo("ann");
    assertThat(mq(server, "dismiss", "bank")).contains("dismissed");
    assertThat(mq(server, "dismiss", "bank")).contains("There is no outbox");
  }

  private static List<Resend> report(OutboxBrokers brokers, long executed) throws Exception {
    var row = new OutboxBrokers.RejectedRow("A1", "orders", "pay-1", "ann", 1, "too large");
    Report report = new Report("payments", 12, 90_000, 3, "no route", List.of(row), executed);
    List<Resend> resends = new ArrayList<>();
    for (String broker : brokers.brokers().get()) {
      brokers.report(broker, LEASE, report).get().resend().ifPresent(resends::add);
    }
    return resends;
  }

  private static Message message(Outgoing message, int queue) {
    return new Message(
        message.topic(), queue, 1, Wire.properties(message), ByteBuffer.wrap(Wire.body(message)));
  }

  /** Returns the exit code and the output of {@code mq outbox}. */
  private static String mq(RunningServer server, String... arguments) {
    return DevicesIT.mq(
        server, Stream.concat(Stream.of("outbox"), Stream.of(arguments)).toArray(String[]::new));
  }
}
