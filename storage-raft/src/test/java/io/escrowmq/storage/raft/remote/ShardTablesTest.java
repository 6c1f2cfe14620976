package io.escrowmq.storage.raft.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.members.RowPage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ShardTablesTest {

  private static final Bytes CURSOR = Bytes.utf8("cursor");

  private FakeMembers members;
  private Tables tables;

  @BeforeEach
  void createMembers(@TempDir Path folder) {
    members = new FakeMembers(folder);
    tables = new ShardTables(members.client(), members.d::find);
  }

  @Test
  void asksTheLeaderAndSkipsAReplicaThatIsFilling() {
    assertThat(tables.get("t", CURSOR)).isEmpty();
    assertThat(members.asked).containsExactly("b");

    members.b.running = false;
    members.a.complete = false;
    members.c.put("cursor", 1);
    assertThat(tables.get("t", CURSOR)).isPresent();
    assertThat(members.asked).containsExactly("b", "b", "a", "c");
  }

  @Test
  void aLaggingReplicaDoesNotTakeAReaderBack() {
    members.b.put("cursor", 1);
    assertThat(tables.get("t", CURSOR)).isPresent();

    members.b.running = false;
    assertThatThrownBy(() -> tables.get("t", CURSOR))
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("lags behind an earlier read");

    members.c.put("cursor", 1);
    assertThat(tables.get("t", CURSOR)).isPresent();
  }

  @Test
  void aRescueMayTakeAReaderBack() {
    members.b.put("cursor", 1);
    assertThat(tables.get("t", CURSOR)).isPresent();
    members.b.rows.clear();
    members.setGeneration(1);
    assertThat(tables.get("t", CURSOR)).isEmpty();
  }

  @Test
  void aRescueOfAClusterWithoutARecordedMapMayTakeAReaderBack() {
    members.b.put("cursor", 1);
    assertThat(tables.get("t", CURSOR)).isPresent();
    members.b.rows.clear();
    members.rescueWithoutRecordedMap();
    assertThat(tables.get("t", CURSOR)).isEmpty();
  }

  @Test
  void followsAReplicaThatArrivesAndLeaves() {
    members.b.put("cursor", 1);
    assertThat(tables.get("t", CURSOR)).isPresent();
    members.d.complete = true;
    assertThat(tables.get("t", CURSOR)).as("the new replica lags").isPresent();
    assertThat(members.asked).containsExactly("b", "b");

    members.d.put("cursor", 1);
    members.d.put("batch", 1);
    assertThat(tables.get("t", Bytes.utf8("batch"))).isPresent();
    assertThat(members.asked).hasSize(2);

    members.d.complete = false;
    members.c.rows.putAll(members.d.rows);
    assertThat(tables.get("t", Bytes.utf8("batch"))).isPresent();
    assertThat(members.asked).endsWith("c");
  }

  @Test
  void aStartingServerDoesNotWaitForOthersToReadItsOwnShard() {
    LocalReplica.Lookup opening =
        new LocalReplica.Lookup() {
          @Override
          public Optional<LocalReplica> find(int shard) {
            return Optional.empty();
          }

          @Override
          public boolean isOpening(int shard) {
            return true;
          }
        };
    assertThatThrownBy(new ShardTables(members.client(), opening)::names)
        .hasMessageContaining("still being opened");
    assertThat(members.asked).isEmpty();
  }

  @Test
  void deadMembersDelayOnlyOneRead() {
    for (FakeMembers.Member member : List.of(members.a, members.b, members.c)) {
      member.running = false;
      member.heard = false;
    }
    for (int read = 0; read < 5; read++) {
      assertThatThrownBy(tables::names).hasMessageContaining("shard 0 has no usable replica");
      members.clock.advance(Duration.ofMinutes(1));
    }
    assertThat(members.asked).containsExactly("a", "b", "c");

    members.c.running = true;
    members.c.heard = true;
    assertThat(tables.names()).containsExactly("t");
  }

  @Test
  void returnsTheReplicasRowsInPagesOfAnySize() {
    Random random = new Random(Seeds.seed("ShardTablesTest"));
    for (int row = 0; row < 12_000; row++) {
      members.b.put("k" + row, random.nextInt(1_500) == 0 ? Tables.MAX_VALUE_BYTES : 1);
    }
    Tables remote = new ShardTables(members.client(), members.d::find);
    for (int limit : List.of(0, 1, 128, 129, 10_000, Integer.MAX_VALUE)) {
      for (Bytes prefix : List.of(Bytes.EMPTY, Bytes.utf8("k1"))) {
        Optional<Bytes> after = Optional.of(Bytes.utf8("k10")).filter(_ -> random.nextBoolean());
        assertThat(remote.scan("t", prefix, after, limit))
            .isEqualTo(members.b.scan("t", prefix, after, limit));
      }
    }
    List<Bytes> keys =
        Stream.generate(() -> Bytes.utf8("k" + random.nextInt(13_000))).limit(9_000).toList();
    assertThat(remote.getAll("t", keys)).isEqualTo(members.b.getAll("t", keys));
  }

  @Test
  void theRequestsOfAWitnessOfTheFormerReleaseAreAnswered() throws IOException {
    members.b.put("k", 1);
    var handler = new ReplicaCallHandler(members.b::find, members.b.backups, TimeSource.system());
    var rows = new MemberCall.ReadRows(0, "t", Bytes.utf8("k"), Bytes.EMPTY, 10);
    assertThat(RowPage.decode(handler.handle(rows)).rows())
        .extracting(it -> it.key().asUtf8())
        .containsExactly("k");
    assertThat(RowPage.decode(handler.handle(new MemberCall.ListTables(0))).rows())
        .extracting(it -> it.key().asUtf8())
        .containsExactly("t");
  }

  @Test
  void aDamagedRequestIsDecodedOrRefused() throws IOException {
    Random random = new Random(Seeds.seed("ShardTablesTest"));
    for (ReplicaCall call :
        List.of(
            new ReplicaCall.Read(9, new ReplicaCall.Get("t", List.of(CURSOR, CURSOR))),
            new ReplicaCall.Read(9, new ReplicaCall.Scan("t", CURSOR, Bytes.EMPTY, 3)),
            new ReplicaCall.ReadBackup("d:1", 2, "log/0.seg", 5, 6))) {
      var sent = (MemberCall.ToReplica) call.to(0);
      assertThat(ReplicaCall.of(sent)).isEqualTo(call);
      for (int round = 0; round < 500; round++) {
        byte[] bytes = sent.request().toArray();
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
        try {
          assertThat(ReplicaCall.of(new MemberCall.ToReplica(0, Bytes.wrap(bytes)))).isNotNull();
        } catch (IOException e) {
          assertThat(e).hasMessageContaining("member");
        }
      }
    }
  }
}
