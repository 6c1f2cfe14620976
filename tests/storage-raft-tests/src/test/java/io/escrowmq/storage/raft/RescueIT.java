package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.ShardFiles.RescueReport;
import io.escrowmq.spi.storage.ShardFiles.RescueRequest;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.StorePlacement;
import io.escrowmq.spi.storage.placement.PlacementChange;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import io.escrowmq.storage.raft.library.FolderTree;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster, or one shard, continues from its last member, and the old members give way. */
final class RescueIT {
  @TempDir private Path folder;

  private final List<Endpoint> six = FreePorts.find(6);
  private final List<Endpoint> three = six.subList(0, 3);
  private final Endpoint a = six.get(0);
  private final Endpoint b = six.get(1);
  private final Endpoint c = six.get(2);

  private static StorageSettings settings(TestServers servers, Endpoint server) {
    return StorageSettings.defaults(servers.folderOf(server)).withOptions(SmallStores.OPTIONS);
  }

  private static RescueReport run(TestServers servers, Endpoint server, RescueRequest request) {
    return new RaftShardFiles().rescue(settings(servers, server), StorageContext.system(), request);
  }

  private static RescueReport rescue(TestServers servers, Endpoint server, Integer... shards) {
    return run(
        servers, server, new RescueRequest(Set.of(shards), Set.of(), false, (_, _) -> List.of()));
  }

  private static RescueReport preview(TestServers servers, Endpoint server) {
    return run(servers, server, new RescueRequest(Set.of(), Set.of(), true, (_, _) -> List.of()));
  }

  private static void await(TestServers servers, String wish, BooleanSupplier condition) {
    boolean _ = servers.await(wish, () -> condition.getAsBoolean() ? true : null);
  }

  private static void awaitVoter(TestServers servers, int shard, Endpoint member) {
    await(
        servers,
        member + " to vote with all of shard " + shard,
        () -> {
          long end = servers.ends(servers.awaitServing(shard)).get(shard);
          Path file = servers.folderOf(member).resolve("shard-" + shard + "/agreement/member");
          return servers.ends(member).get(shard) == end && read(file).equals("VOTER");
        });
  }

  private static String read(Path file) {
    try {
      return Files.exists(file) ? Files.readString(file) : "";
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static List<StoreRewind> rewinds(TestServers servers, int shard) {
    return RewindRows.decode(
        servers.storage(shard).tables().scan(RewindRows.TABLE, Bytes.EMPTY, Optional.empty(), 10));
  }

  private static List<Endpoint> replicas(TestServers servers, int shard) {
    return servers.list().replicas(shard);
  }

  private void restart(TestServers servers, Endpoint member) {
    servers.start(member, six, Map.of("zone", "z" + six.indexOf(member) % 3));
  }

  private void startAndWrite(TestServers servers) {
    three.forEach(member -> servers.start(member, three));
    servers.write();
    three.forEach(member -> awaitVoter(servers, 0, member));
  }

  @Test
  void theLastMemberKeepsItsRaftLogAndTheOldMembersGiveWay() throws IOException {
    try (TestServers servers = new TestServers(folder, 1)) {
      startAndWrite(servers);
      long beforeMs = System.currentTimeMillis();
      servers.write(0, 20, 1000);
      awaitVoter(servers, 0, a);
      long received = servers.messages(0);
      assertThatThrownBy(() -> rescue(servers, a)).hasMessageContaining("is open in process");
      servers.stop(a);
      servers.write(); // only the old members have this message
      servers.stop(c);
      assertThatThrownBy(() -> rescue(servers, a))
          .hasMessageContainingAll("has not lost its majority", b.toString());
      servers.stop(b);
      // A power cut: only the Raft log was synced, because there has been no checkpoint.
      Path shard = servers.folderOf(a).resolve("shard-0");
      FolderTree.delete(shard.resolve("store"));
      Files.createDirectory(shard.resolve("store"));

      assertThat(preview(servers, a).shards().getFirst().newestMessageMs())
          .isGreaterThanOrEqualTo(beforeMs);
      assertThatThrownBy(
              () -> new RaftShardFiles().read(settings(servers, a), StorageContext.system(), 0))
          .as("the preview has applied nothing")
          .hasMessageContaining("whether all its entries were committed");
      assertThatThrownBy(() -> rescue(servers, a, 0)).hasMessageContaining("every shard");
      interruptAndRepeat(servers, shard.resolve("rescue"));

      servers.start(a, three);
      servers.write();
      assertThat(servers.messages(0)).isEqualTo(received + 1);
      assertThat(rewinds(servers, 0))
          .map(rewind -> rewind.resumeOffset(TestServers.QUEUE))
          .containsExactly(received);
      int generation = servers.list().generation(0);
      assertThat(generation).isBetween(101, 103);
      assertThat(shard.resolve("generation")).hasContent(Integer.toString(generation));
      assertThat(shard.resolveSibling("members")).hasContent(((long) generation << 32) + " " + a);

      servers.start(b, three);
      servers.start(c, three);
      for (Endpoint old : List.of(b, c)) {
        await(servers, "an outsider", () -> servers.server(old).members().outsider().isPresent());
        assertThat(servers.folderOf(old).resolve("shard-0.generation-0/store"))
            .isNotEmptyDirectory();
      }
      for (Endpoint old : List.of(b, c)) {
        add(servers, old);
      }
      servers.stop(a);
      servers.write();
      assertThat(servers.messages(0)).isEqualTo(received + 2);
    }
  }

  private void interruptAndRepeat(TestServers servers, Path mark) throws IOException {
    RescueRequest failing =
        new RescueRequest(
            Set.of(),
            Set.of(),
            false,
            (_, _) -> {
              throw new IllegalStateException("interrupted");
            });
    assertThatThrownBy(() -> run(servers, a, failing)).hasMessage("interrupted");
    assertThatThrownBy(() -> servers.start(a, three)).hasMessageContaining("was interrupted");
    assertThat(servers.folderOf(a).resolve("format")).as("1.1.0 is refused").hasContent("3 2");
    String applied = Files.readString(mark);
    assertThat(applied).matches("APPLIED cluster [0-9]+ \\S+,\\S+,\\S+");
    rescue(servers, a);
    Files.writeString(mark, applied); // interrupted after the rewind was written
    rescue(servers, a);
    rescue(servers, a);
  }

  private static void add(TestServers servers, Endpoint member) {
    await(
        servers,
        "the addition of " + member,
        () -> {
          try {
            servers.server(servers.awaitServing(0)).members().add(member.toString());
            return true;
          } catch (StorageException e) {
            assertThat(e.kind()).as(e.getMessage()).isEqualTo(StorageException.Kind.RETRIABLE);
            return false;
          }
        });
    awaitVoter(servers, 0, member);
  }

  @Test
  @Tag("campaign")
  void oneShardIsRescuedWhileTheOtherKeepsItsLeader() throws IOException {
    try (TestServers servers = new TestServers(folder, 2)) {
      servers.startInZones(six);
      servers.write();
      List<Endpoint> lost = replicas(servers, 1);
      Endpoint survivor = lost.getLast();
      awaitVoter(servers, 1, survivor);
      lost.forEach(servers::stop);
      long epoch = servers.epoch(0);

      assertThatThrownBy(() -> rescue(servers, survivor))
          .hasMessageContaining("no replica of the shards [0], which are never created empty");
      assertThatThrownBy(() -> rescue(servers, survivor, 0)).hasMessageContaining("no replica");
      assertThat(rescue(servers, survivor, 1).absent()).containsExactly(0);
      rescue(servers, lost.getFirst(), 1); // a second operator's mistake
      restart(servers, survivor);
      servers.write();

      assertThat(replicas(servers, 1))
          .contains(survivor)
          .doesNotContainAnyElementsOf(lost.subList(0, 2));
      assertThat(servers.messages(1)).isEqualTo(2);
      assertThat(rewinds(servers, 1)).hasSize(1);
      assertThat(rewinds(servers, 0)).isEmpty();
      assertThat(servers.epoch(0)).isEqualTo(epoch);

      await(servers, "three replicas", () -> replicas(servers, 1).size() == 3);

      Endpoint second = lost.getFirst();
      restart(servers, second);
      await(servers, "an obsolete replica", () -> !servers.hasFiles(second, 1));
      assertThat(servers.folderOf(second).resolve("shard-1.generation-0/store"))
          .isNotEmptyDirectory();
      StorePlacement placement = servers.server(servers.awaitServing(0)).placement();
      var _ = placement.start(new PlacementChange.RemoveMembers(List.of("" + lost.get(1))));
      await(servers, "five members", () -> servers.list().members().size() == 5);
      replicas(servers, 1).forEach(member -> awaitVoter(servers, 1, member));
      servers.stop(survivor);
      servers.write();
      assertThat(servers.messages(1)).isEqualTo(3);
    }
  }

  @Test
  @Tag("campaign")
  void theRescuedMapGetsTheShardsOfAMemberThatReturnsLater() {
    try (TestServers servers = new TestServers(folder, 2)) {
      servers.startInZones(six);
      servers.write();
      Endpoint survivor = replicas(servers, 0).getLast();
      List<Endpoint> others = replicas(servers, 1);
      awaitVoter(servers, 0, survivor);
      await(
          servers,
          "active shards",
          () ->
              servers
                  .server(survivor)
                  .list()
                  .current()
                  .recordedMap()
                  .orElseThrow()
                  .shards()
                  .stream()
                  .allMatch(shard -> shard.state() == ShardPlacement.State.ACTIVE));
      servers.stop(survivor);
      ShardPlacement third = ShardPlacement.created(others.stream().map(Object::toString).toList());
      servers.commit(list -> list.withMap(list.recordedMap().orElseThrow().with(2, third)));
      servers.write();
      six.forEach(servers::stop);

      rescue(servers, survivor, 0);
      restart(servers, survivor);
      assertThat(servers.messages(0)).isEqualTo(1);
      assertThat(servers.shardCount()).isEqualTo(2);
      others.forEach(member -> restart(servers, member));
      await(
          servers,
          "the third shard",
          () -> servers.server(survivor).list().current().placement(2).isPresent());

      servers.write();
      assertThat(List.of(servers.messages(0), servers.messages(1), servers.messages(2)))
          .containsExactly(2L, 3L, 2L);
      await(servers, "three replicas", () -> replicas(servers, 0).size() == 3);
      assertThat(replicas(servers, 0))
          .contains(survivor)
          .isSubsetOf(Stream.concat(Stream.of(survivor), others.stream()).toList());
    }
  }

  @Test
  void twoSurvivorsRemoveTheLostMembersAndANewOneRestoresTheReplicas() {
    List<Endpoint> four = six.subList(0, 4);
    try (TestServers servers = new TestServers(folder, 1)) {
      four.forEach(member -> servers.start(member, four));
      servers.write();
      List<Endpoint> replicas = replicas(servers, 0);
      Endpoint survivor = replicas.getLast();
      List<Endpoint> lost = replicas.subList(0, 2);
      awaitVoter(servers, 0, survivor);
      replicas.forEach(servers::stop);
      rescue(servers, survivor, 0);
      servers.start(survivor, four);
      servers.write();

      var removal = new PlacementChange.RemoveMembers(MovingCluster.names(lost));
      var _ = servers.server(survivor).placement().start(removal);
      await(servers, "two members", () -> servers.list().members().size() == 2);
      Endpoint added = six.getLast();
      servers.start(
          added, Stream.concat(servers.list().members().stream(), Stream.of(added)).toList());
      servers.server(survivor).members().add(added.toString());

      await(servers, "three replicas", () -> replicas(servers, 0).size() == 3);
      replicas(servers, 0).forEach(member -> awaitVoter(servers, 0, member));
      servers.stop(survivor);
      servers.write();
      assertThat(servers.messages(0)).isEqualTo(3);
    }
  }

  @Test
  @Tag("campaign")
  void ofTwoSurvivorsThatStartedApartOnlyOneContinues() {
    try (TestServers servers = new TestServers(folder, 1)) {
      startAndWrite(servers);
      three.forEach(servers::stop);
      for (Endpoint survivor : List.of(a, b)) {
        rescue(servers, survivor);
        servers.start(survivor, three);
        servers.write();
        servers.stop(survivor);
      }
      Endpoint loser = a.toString().compareTo(b.toString()) < 0 ? a : b;
      Endpoint winner = loser.equals(a) ? b : a;

      servers.start(loser, three);
      assertThat(servers.awaitServing(0)).isEqualTo(loser);
      servers.start(winner, three);
      await(servers, "a stopped replica", () -> servers.ends(loser).equals(List.of(0L)));

      assertThat(servers.awaitServing(0)).isEqualTo(winner);
      assertThat(servers.server(loser).members().outsider().orElseThrow().text())
          .contains("two members of this cluster were rescued");
      three.forEach(servers::stop);
      assertThatThrownBy(() -> servers.start(loser, three))
          .hasMessageContaining("two members of this cluster were rescued");
    }
  }

  @Test
  @Tag("campaign")
  void aRescuedMemberDoesNotStartBesideAnOldMajorityOrWithoutAShard() throws IOException {
    try (TestServers servers = new TestServers(folder, 2)) {
      startAndWrite(servers);
      three.forEach(member -> awaitVoter(servers, 1, member));
      three.forEach(servers::stop);
      Path status = servers.folderOf(a).resolve("shard-1/agreement/member");
      Files.writeString(status, "JOINING");
      assertThatThrownBy(() -> rescue(servers, a)).hasMessageContaining("still filling");
      assertThat(servers.folderOf(a).resolve("shard-0/rescue")).doesNotExist();
      FolderTree.delete(servers.folderOf(a).resolve("shard-1"));
      rescue(servers, a);
      assertThatThrownBy(() -> servers.start(a, three))
          .hasMessageContaining("shard 1, which is never created empty");

      servers.start(b, three);
      servers.start(c, three);
      servers.write();
      assertThatThrownBy(() -> servers.start(a, three))
          .hasMessageContaining("a majority of its old members");
      assertThat(servers.list().generation(0)).isZero();
      assertThat(servers.messages(0)).isEqualTo(2);
    }
  }

  @Test
  @Tag("campaign")
  void aRescuedClusterKeepsItsGenerationWithAFirstMapAndCanBeRescuedAgain() {
    try (TestServers servers = new TestServers(folder, 1)) {
      Map<String, String> checkpoints = Map.of("checkpoint-log-bytes", "65536");
      three.forEach(member -> servers.start(member, three, checkpoints));
      servers.write(0, 50, 10_000);
      awaitVoter(servers, 0, a);
      three.forEach(servers::stop);
      rescue(servers, a);
      servers.start(a, three);
      servers.write();
      servers.start(b, three);
      await(servers, "an outsider", () -> servers.server(b).members().outsider().isPresent());
      add(servers, b);
      int first = servers.list().generation(0);

      List<String> both = List.of(a.toString(), b.toString());
      VersionedList mapped =
          servers.commit(list -> list.withMap(TestMaps.everywhere(both, Map.of(), 1)));
      assertThat(mapped.generation(0)).isEqualTo(first);
      servers.write();
      awaitVoter(servers, 0, b);
      three.forEach(servers::stop);
      rescue(servers, b);
      servers.start(b, three);

      assertThat(servers.messages(0)).isEqualTo(52);
      assertThat(servers.list().generation(0)).isGreaterThan(200);
      assertThat(rewinds(servers, 0)).hasSize(2);
    }
  }

  @Test
  @Tag("campaign")
  void theOldMembersGiveWayToARescuedClusterThatHasGotItsFirstMap() {
    try (TestServers servers = new TestServers(folder, 1)) {
      startAndWrite(servers);
      three.forEach(servers::stop);
      rescue(servers, a);
      servers.start(a, three);
      ShardMap map = TestMaps.everywhere(List.of(a.toString()), Map.of(), 1);
      VersionedList mapped = servers.commit(list -> list.withMap(map));

      for (Endpoint old : List.of(b, c)) {
        assertThat(servers.start(old, three).list().current()).isEqualTo(mapped);
        Path aside = servers.folderOf(old).resolve("shard-0.generation-0/store");
        await(servers, "the old replica to be set aside", () -> Files.exists(aside));
      }
      servers.write();
      assertThat(servers.awaitServing(0)).isEqualTo(a);
      assertThat(servers.messages(0)).isEqualTo(2);
    }
  }

  @Test
  @Tag("campaign")
  void aRehearsalOnACopyDoesNotReplaceTheRunningCluster() throws IOException {
    Endpoint copy = six.get(3);
    try (TestServers servers = new TestServers(folder, 1);
        TestServers rehearsal = new TestServers(folder, 1)) {
      startAndWrite(servers);
      three.forEach(servers::stop);
      copy(servers.folderOf(a), rehearsal.folderOf(copy));
      rescue(rehearsal, copy);
      rehearsal.start(copy, List.of(copy));
      rehearsal.write();
      three.forEach(member -> servers.start(member, three));
      servers.write();
      awaitVoter(servers, 0, b);

      Throwable refusal = catchThrowable(() -> rehearsal.server(copy).members().add(b.toString()));

      assertThat(servers.list().members()).isEqualTo(three);
      assertThat(refusal).hasMessageContaining("already has data");
      servers.write();
      assertThat(servers.messages(0)).isEqualTo(3);
      assertThat(rewinds(servers, 0)).isEmpty();
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  @Test
  @Tag("campaign")
  void aRefusedRescueDoesNotTakeOverWhenAnOldMemberRestarts() {
    try (TestServers servers = new TestServers(folder, 1)) {
      startAndWrite(servers);
      three.forEach(servers::stop);
      rescue(servers, a);
      servers.start(b, three);
      servers.start(c, three);
      servers.write();
      assertThatThrownBy(() -> servers.start(a, three)).hasMessageContaining("its old members");

      servers.stop(c);
      assertThatThrownBy(() -> servers.start(a, three)).hasMessageContaining("its old members");
      assertThat(servers.list().generation(0)).isZero();

      servers.stop(b);
      rescue(servers, a);
      servers.start(a, three);
      assertThat(servers.messages(0)).isEqualTo(1);
      assertThat(rewinds(servers, 0)).hasSize(2);
    }
  }

  @Test
  @Tag("campaign")
  void aShardThatIsAddedAfterARescueHasAnOwner() {
    try (TestServers servers = new TestServers(folder, 1)) {
      startAndWrite(servers);
      three.forEach(servers::stop);
      rescue(servers, a);
      RaftCluster survivor = servers.start(a, three);
      servers.write();

      var _ = survivor.placement().start(new PlacementChange.Grow(2));
      servers.write();
      assertThat(survivor.leases().shards().get(1).server()).isEqualTo(TestServers.name(a));

      var _ = survivor.placement().start(new PlacementChange.Grow(3));
      assertThat(servers.shardCount()).isEqualTo(3);
    }
  }

  @Test
  @Tag("campaign")
  void aShardThatOnlyStoppedMembersKnowIsNotCreatedAgain() {
    try (TestServers servers = new TestServers(folder, 2)) {
      servers.startInZones(six);
      servers.write();
      Endpoint survivor = replicas(servers, 0).getLast();
      List<Endpoint> unaware =
          Stream.concat(
                  Stream.of(survivor),
                  replicas(servers, 1).stream()
                      .filter(it -> six.indexOf(it) % 3 != six.indexOf(survivor) % 3))
              .toList();
      List<Endpoint> aware = six.stream().filter(it -> !unaware.contains(it)).toList();
      awaitVoter(servers, 0, survivor);
      unaware.forEach(servers::stop);
      ShardPlacement third = ShardPlacement.created(aware.stream().map(Object::toString).toList());
      servers.commit(list -> list.withMap(list.recordedMap().orElseThrow().with(2, third)));
      await(servers, "a third shard", () -> aware.contains(servers.awaitServing(2)));
      servers.write(2, 1, 1000);
      aware.forEach(servers::stop);
      rescue(servers, survivor, 0);
      unaware.forEach(member -> restart(servers, member));
      StorePlacement placement = servers.server(servers.awaitServing(0)).placement();

      assertThatThrownBy(() -> placement.start(new PlacementChange.Grow(3)))
          .hasMessageContaining("may know shards");

      aware.forEach(member -> restart(servers, member));
      await(servers, "the third shard", () -> servers.shardCount() == 3);
      assertThat(servers.messages(2)).isEqualTo(1);
      var _ = placement.start(new PlacementChange.Grow(4));
      assertThat(servers.shardCount()).isEqualTo(4);
    }
  }
}
