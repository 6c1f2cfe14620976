package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Receipts;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.jdbc.CuttingProxy.Cut;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** If the connection is lost during a COMMIT, the caller still gets the true outcome. */
class CommitInDoubtIT {

  private static final int ROUNDS = 8;
  private static final QueueId QUEUE = new QueueId("doubt", 0);

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void everyWriteHappensOnceWhateverBecameOfItsCommit(Cut cut) throws Exception {
    String url = PostgresServer.urlFor(directory);
    int serverPort = URI.create(url.substring("jdbc:".length())).getPort();
    try (CuttingProxy proxy = new CuttingProxy(serverPort);
        Storage storage = open(url.replace(":" + serverPort + "/", ":" + proxy.port() + "/"))) {
      for (int round = 0; round < ROUNDS; round++) {
        // Reuse the connection for a while, so that the driver switches to named prepared
        // statements.
        for (int i = 0; i < round; i++) {
          write(storage, round + "-" + i, null);
        }
        HoldId hold = new HoldId(round, 7);
        proxy.cut(cut);
        WriteReceipt receipt = write(storage, "cut " + round, hold);
        assertThat(proxy.cuts()).as("commits cut").isEqualTo(round + 1);
        assertThat(receipt.applied()).isTrue();
        assertThat(receipt.outcome(0).queueOffset())
            .isEqualTo(storage.log().bounds(QUEUE).max() - 1);
        assertThat(storage.escrow().status(hold).state()).isEqualTo(HoldStatus.State.HELD);
        assertThat(storage.escrow().counts().values()).containsExactly(round + 1L);
      }
      int written = ROUNDS + ROUNDS * (ROUNDS - 1) / 2;
      assertThat(storage.log().bounds(QUEUE).max()).isEqualTo(written);
      try (MessageBatch batch = storage.log().read(QUEUE, 0, new ReadLimits(1000, 1 << 20))) {
        assertThat(batch.messages().stream().map(SampleMessages::textOf))
            .hasSize(written)
            .doesNotHaveDuplicates();
      }
      assertThat(storage.maintenance().statistics())
          .containsEntry("visible-messages", (long) written)
          .containsEntry("holds", (long) ROUNDS);
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void aCachedHoldIsReleasedOnceAlthoughHoldAndReleaseAreRepeated(Cut cut) throws Exception {
    String url = PostgresServer.urlFor(directory);
    int serverPort = URI.create(url.substring("jdbc:".length())).getPort();
    try (CuttingProxy proxy = new CuttingProxy(serverPort);
        Storage storage = open(url.replace(":" + serverPort + "/", ":" + proxy.port() + "/"))) {
      HoldId id = new HoldId(1, 7);
      assertThat(apply(storage, hold(id, "half"))).isEqualTo(Outcome.Result.APPLIED);

      proxy.cut(cut);
      assertThat(apply(storage, new Mutation.Release(id))).isEqualTo(Outcome.Result.APPLIED);
      assertThat(proxy.cuts()).isEqualTo(1);

      // After its first hold, the new session assumes that ids are unused.
      apply(storage, hold(new HoldId(2, 7), "other"));
      assertThat(apply(storage, hold(id, "half"))).isEqualTo(Outcome.Result.ALREADY_RELEASED);
      assertThat(apply(storage, new Mutation.Release(id)))
          .isEqualTo(Outcome.Result.ALREADY_RELEASED);
      try (MessageBatch batch = storage.log().read(QUEUE, 0, new ReadLimits(1000, 1 << 20))) {
        assertThat(batch.messages().stream().map(SampleMessages::textOf)).containsExactly("half");
      }
    }
  }

  /** The second cut commit starts a session, whose row takes the number of the lost group. */
  @Test
  void theCommitOfALaterSessionIsNotTakenForTheLostOne() throws Exception {
    String url = PostgresServer.preparedUrlFor(directory);
    int serverPort = URI.create(url.substring("jdbc:".length())).getPort();
    try (CuttingProxy proxy = new CuttingProxy(serverPort);
        Storage storage = open(url.replace(":" + serverPort + "/", ":" + proxy.port() + "/"))) {
      proxy.cut(Cut.BEFORE_THE_SERVER_SEES_IT);
      proxy.cut(Cut.AFTER_THE_SERVER_DID_IT);
      HoldId id = new HoldId(1, 7);

      boolean acknowledged =
          storage
              .write(WriteBatch.of(hold(id, "half")))
              .handle((_, failure) -> failure == null)
              .toCompletableFuture()
              .join();

      assertThat(proxy.cuts()).isEqualTo(2);
      assertThat(storage.escrow().get(id).isPresent()).isEqualTo(acknowledged).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void theOutcomeIsReportedEvenIfTheOutageOutlastsTheWait(Cut cut) throws Exception {
    String url = PostgresServer.urlFor(directory);
    int serverPort = URI.create(url.substring("jdbc:".length())).getPort();
    try (CuttingProxy proxy = new CuttingProxy(serverPort);
        Storage storage = open(url.replace(":" + serverPort + "/", ":" + proxy.port() + "/"), 0)) {
      HoldId id = new HoldId(1, 7);
      proxy.refuseConnections(true);
      proxy.cut(cut);
      CompletableFuture<Boolean> applied = new CompletableFuture<>();
      CompletableFuture<WriteReceipt> waited =
          Receipts.whenSettled(
              storage.write(WriteBatch.of(hold(id, "half"))),
              (receipt, _) -> applied.complete(receipt != null));
      assertThatThrownBy(waited::join).hasCauseInstanceOf(StorageException.Unavailable.class);
      assertThat(applied).isNotDone();

      proxy.refuseConnections(false);
      boolean committed = cut == Cut.AFTER_THE_SERVER_DID_IT;
      assertThat(applied.get(90, TimeUnit.SECONDS)).isEqualTo(committed);
      assertThat(apply(storage, hold(id, "half")))
          .isEqualTo(committed ? Outcome.Result.ALREADY_HELD : Outcome.Result.APPLIED);
    }
  }

  /** The other server gets the epoch that the failed attempts to reconnect have asked for. */
  @Test
  void theCommitOfAnotherServerIsNotTakenForTheLostOne() throws Exception {
    String url = PostgresServer.preparedUrlFor(directory);
    int serverPort = URI.create(url.substring("jdbc:".length())).getPort();
    try (CuttingProxy proxy = new CuttingProxy(serverPort);
        Storage storage = open(url.replace(":" + serverPort + "/", ":" + proxy.port() + "/"))) {
      for (int i = 0; i < 1_000; i++) {
        proxy.cut(Cut.BEFORE_THE_SERVER_SEES_IT);
      }
      HoldId id = new HoldId(1, 7);
      CompletableFuture<Boolean> acknowledged = new CompletableFuture<>();
      var _ =
          Receipts.whenSettled(
              storage.write(WriteBatch.of(hold(id, "half"))),
              (receipt, _) -> acknowledged.complete(receipt != null));
      await().atMost(90, TimeUnit.SECONDS).until(() -> proxy.cuts() >= 2);
      proxy.refuseConnections(true);
      try (Storage other = open(url)) {
        write(other, "of the other server", null);
        assertThat(other.escrow().get(id)).isEmpty();
      }
      proxy.cancelCuts();
      proxy.refuseConnections(false);

      assertThat(acknowledged.get(90, TimeUnit.SECONDS)).isFalse();
      assertThat(storage.maintenance().health().reason()).contains("not written by this server");
    }
  }

  private static Outcome.Result apply(Storage storage, Mutation mutation) throws Exception {
    return storage
        .write(WriteBatch.of(mutation))
        .toCompletableFuture()
        .get(90, TimeUnit.SECONDS)
        .outcome(0)
        .result();
  }

  private static Mutation hold(HoldId id, String text) {
    return new Mutation.Hold(
        id, QUEUE, SampleMessages.message(QUEUE, text), HoldKind.TRANSACTION, 1, Bytes.EMPTY);
  }

  private static WriteReceipt write(Storage storage, String text, @Nullable HoldId hold)
      throws Exception {
    Mutation append = new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, text));
    WriteBatch batch =
        hold == null ? WriteBatch.of(append) : WriteBatch.of(append, hold(hold, "held " + text));
    return storage.write(batch).toCompletableFuture().get(90, TimeUnit.SECONDS);
  }

  private Storage open(String url) {
    return open(url, 15_000);
  }

  private Storage open(String url, long inDoubtTimeoutMs) {
    return new JdbcStorageProvider()
        .open(
            StorageSettings.defaults(directory)
                .withOptions(
                    Map.of(
                        "url",
                        url,
                        "retention-interval-ms",
                        "0",
                        "write-deadline-ms",
                        "60000",
                        "in-doubt-timeout-ms",
                        Long.toString(inDoubtTimeoutMs))),
            StorageContext.system());
  }
}
