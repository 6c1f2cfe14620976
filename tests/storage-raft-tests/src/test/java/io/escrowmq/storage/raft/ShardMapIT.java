package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.StoreMembers;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.placement.PlacementChange;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import io.escrowmq.storage.raft.standby.StandbyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers store the shards that the map gives them, and agree on one map. */
final class ShardMapIT {

  @TempDir private Path folder;

  private final List<Endpoint> six = FreePorts.find(6);
  private final List<Endpoint> old = six.subList(0, 3);
  private final List<Endpoint> added = six.subList(3, 6);

  private static List<String> names(List<Endpoint> members) {
    return members.stream().map(Endpoint::toString).toList();
  }

  private static void await(TestServers servers, String wish, BooleanSupplier condition) {
    boolean _ = servers.await(wish, () -> condition.getAsBoolean() ? true : null);
  }

  private static void awaitList(TestServers servers, List<Endpoint> members, List<Endpoint> list) {
    for (Endpoint member : members) {
      await(
          servers,
          member + " to list " + list,
          () -> servers.server(member).members().addresses().equals(names(list)));
    }
  }

  private ShardMap everywhere(int shards) {
    return TestMaps.everywhere(names(old), Map.of(), shards);
  }

  @Test
  void aNewClusterOfSixKeepsEachShardOnceInEachZone() {
    try (TestServers servers = new TestServers(folder, 2)) {
      servers.startInZones(six);
      servers.write();

      ShardMap map = servers.list().recordedMap().orElseThrow();
      for (int shard = 0; shard < 2; shard++) {
        List<String> replicas = map.shard(shard).replicas();
        assertThat(replicas).map(map::zone).containsExactlyInAnyOrder("z0", "z1", "z2");
        assertThat(servers.awaitServing(shard)).hasToString(replicas.getFirst());
        for (Endpoint member : six) {
          int each = shard;
          if (replicas.contains(member.toString())) {
            await(servers, "a replica on " + member, () -> servers.ends(member).get(each) > 0);
          } else {
            assertThat(servers.hasFiles(member, shard)).isFalse();
          }
        }
        assertThat(servers.server(servers.awaitServing(shard)).replicas().get(shard).replicas())
            .map(ShardReplicas.Replica::member)
            .containsExactlyInAnyOrderElementsOf(replicas);
      }

      // The members without shard 0 restart from their own copy of the map.
      six.forEach(servers::stop);
      List<Endpoint> second = servers(map.shard(1));
      assertThat(names(second)).doesNotContainAnyElementsOf(map.shard(0).replicas());
      second.forEach(member -> servers.start(member, six));
      assertThat(servers.messages(1)).isEqualTo(1);
      RaftCluster serving = servers.server(servers.awaitServing(1));
      await(servers, "a server that is not cut off", () -> !serving.register().isCutOff());
      assertThat(serving.members().outsider()).isEmpty();
    }
  }

  private List<Endpoint> servers(ShardPlacement placement) {
    return six.stream().filter(member -> placement.isStoredBy(member.toString())).toList();
  }

  @Test
  @Tag("campaign")
  void newServersWaitToBeAddedAndThenStartNewShards() {
    try (TestServers servers = new TestServers(folder, 1)) {
      old.forEach(member -> servers.start(member, old));
      servers.write();
      old.forEach(servers::stop);

      added.forEach(member -> servers.start(member, six));
      for (Endpoint member : added) {
        RaftCluster server = servers.server(member);
        await(servers, "three new servers", () -> server.register().servers().size() == 3);
        assertThat(server.members().outsider().orElseThrow().text()).contains("no cluster yet");
      }
      // Helm gives the old servers the new list too.
      old.forEach(member -> servers.start(member, six));
      awaitList(servers, six, old);
      servers.write();
      assertThat(servers.list().recordedMap()).isEmpty();
      assertThat(added).noneMatch(member -> servers.hasFiles(member, 0));

      ShardMap grown = everywhere(1).with(1, ShardPlacement.created(names(added)));
      VersionedList _ = servers.commit(list -> list.withMembers(six).withMap(grown));
      servers.write();
      assertThat(servers.awaitServing(1)).isEqualTo(added.getFirst());
      assertThat(old).noneMatch(member -> servers.hasFiles(member, 1));
      assertThat(added).noneMatch(member -> servers.hasFiles(member, 0));

      servers.stop(old.getFirst());
      RaftCluster restarted = servers.start(old.getFirst(), old);
      assertThat(restarted.leases().shards()).hasSize(2);
      assertThat(restarted.members().warnings()).isEmpty();
      assertThat(List.of(servers.messages(0), servers.messages(1))).containsExactly(3L, 1L);
    }
  }

  /** The commands that the manual teaches do not depend on whether the cluster has grown. */
  @Test
  void aGrownClusterGoesFromOneMemberToThreeAndReplacesALostOne() {
    Endpoint first = old.getFirst();
    Endpoint spare = added.getFirst();
    try (TestServers servers = new TestServers(folder, 1)) {
      RaftCluster sole = servers.start(first, List.of(first));
      servers.write();
      await(servers, "a reported leader", () -> sole.replicas().getFirst().leader().isPresent());
      var _ = sole.placement().start(new PlacementChange.Grow(2));
      servers.write();
      for (Endpoint member : old.subList(1, 3)) {
        servers.start(member, old);
        servers.server(servers.awaitServing(0)).members().add(member.toString());
      }
      awaitEveryShardOn(servers, old);

      servers.stop(first);
      servers.write();
      servers.server(servers.awaitServing(0)).members().remove(first.toString());
      awaitEveryShardOn(servers, old.subList(1, 3));
      List<Endpoint> next = six.subList(1, 4);
      servers.start(spare, next);
      servers.server(servers.awaitServing(0)).members().add(spare.toString());
      awaitEveryShardOn(servers, next);

      servers.stop(next.getFirst());
      servers.write();
      assertThat(List.of(servers.messages(0), servers.messages(1))).containsExactly(4L, 3L);
    }
  }

  private static void awaitEveryShardOn(TestServers servers, List<Endpoint> members) {
    awaitList(servers, members, members);
    await(
        servers,
        "every shard on " + members,
        () ->
            servers.list().recordedMap().orElseThrow().shards().stream()
                .allMatch(it -> it.moves().isEmpty() && it.replicas().containsAll(names(members))));
  }

  @Test
  void theFirstMapNeedsEveryServer() {
    try (TestServers servers = new TestServers(folder, 1)) {
      old.forEach(member -> servers.start(member, old));
      Endpoint standby = added.getFirst();
      servers.start(standby, old, Map.of("standby", "true"));
      VersionedList first = servers.commit(list -> list.withStandbys(List.of(standby)));
      servers.stop(standby);

      RaftCluster leader = servers.server(servers.awaitServing(0));
      assertThatThrownBy(() -> leader.committer().commit(first, first.withMap(everywhere(1))))
          .hasMessageContaining(standby + " must confirm the shard map");
      assertThat(old).noneMatch(it -> Files.exists(servers.folderOf(it).resolve("cluster-id")));

      servers.start(standby, old, Map.of("standby", "true"));
      ShardMap grown = everywhere(1).with(1, ShardPlacement.created(names(old)));
      VersionedList _ = servers.commit(list -> list.withMap(grown));
      for (Endpoint server : six.subList(0, 4)) {
        assertThat(servers.folderOf(server).resolve("cluster-id")).exists();
      }
      assertThatThrownBy(() -> leader.committer().commit(first, first.withMap(everywhere(3))))
          .isInstanceOf(StorageException.Unavailable.class)
          .hasMessageContaining("changed by another server");

      servers.write();
      await(servers, "the new shard on the standby", () -> servers.ends(standby).getLast() > 0);
      await(
          servers,
          "the standby to record two shards",
          () -> new StandbyFile(servers.folderOf(standby)).read().shards() == 2);

      // A promoted standby starts another cluster.
      servers.stop(standby);
      assertThat(servers.folderOf(standby).resolve("cluster-id")).exists();
      var _ =
          new RaftShardFiles()
              .promote(
                  StorageSettings.defaults(servers.folderOf(standby))
                      .withOptions(SmallStores.OPTIONS),
                  StorageContext.system(),
                  false);
      assertThat(servers.folderOf(standby).resolve("cluster-id")).doesNotExist();
    }
  }

  @Test
  void aServerOfAnotherClusterIsRefusedAndKeepsItsReplicas() {
    Endpoint mapped = six.get(0);
    Endpoint waiting = six.get(2);
    try (TestServers first = new TestServers(folder, 1);
        TestServers second = new TestServers(folder, 1)) {
      first.start(mapped, List.of(mapped));
      added.forEach(member -> second.start(member, added));
      second.write();
      Endpoint other = second.awaitServing(0);
      ShardMap map = TestMaps.everywhere(List.of(mapped.toString()), Map.of(), 1);
      VersionedList _ = first.commit(list -> list.withMap(map));

      var mistake = new PlacementChange.Rebalance(OptionalInt.empty(), List.of(other.toString()));
      assertThatThrownBy(() -> first.server(mapped).placement().plan(mistake))
          .hasMessageContaining(other + " already has data");

      assertThat(second.list()).isEqualTo(new VersionedList(0, added));
      assertThat(second.server(other).register().servers())
          .noneMatch(server -> server.name().equals(TestServers.name(mapped)));

      // This server has the first cluster's map, but no replica.
      first.start(waiting, old);
      awaitList(first, List.of(waiting), List.of(mapped));
      assertThatThrownBy(
              () -> second.server(second.awaitServing(0)).members().add(waiting.toString()))
          .hasMessageContaining(waiting + " already has data");

      second.write();
      assertThat(second.messages(0)).isEqualTo(2);
    }
  }

  @Test
  void twoClustersThatListOneAddressKeepTheirMaps() throws IOException {
    Endpoint kept = six.get(0);
    Endpoint reused = six.get(1);
    List<Endpoint> both = List.of(kept, reused);
    try (TestServers first = new TestServers(folder, 1);
        TestServers second = new TestServers(folder, 1)) {
      first.start(kept, List.of(kept));
      first.write();
      first.start(reused, old);
      ShardMap map = TestMaps.everywhere(List.of(kept.toString()), Map.of(), 1);
      VersionedList _ = first.commit(list -> list.withMembers(both).withMap(map));
      VersionedList ofFirst = first.commit(list -> list);
      both.forEach(first::stop);
      first.loseDisk(reused);
      second.start(reused, List.of(reused));
      second.write();
      VersionedList ofSecond =
          second.commit(
              list -> list.withMap(TestMaps.everywhere(List.of(reused.toString()), Map.of(), 1)));
      assertThat(ofSecond.version()).isLessThan(ofFirst.version());

      RaftCluster restarted = first.start(kept, List.of(kept));

      assertThat(second.list()).isEqualTo(ofSecond);
      assertThat(restarted.members().warnings())
          .singleElement()
          .satisfies(
              it -> assertThat(it.text()).contains(reused + " is refused", "another cluster"));
      VersionedList _ = second.commit(list -> list);
      VersionedList _ = second.commit(list -> list);
      first.stop(kept);
      first.start(kept, List.of(kept));
      assertThat(first.list()).isEqualTo(ofFirst);
      assertThat(List.of(first.messages(0), second.messages(0))).containsExactly(1L, 1L);

      // The remedy of the warning.
      first.server(first.awaitServing(0)).members().remove(reused.toString());
      awaitList(first, List.of(kept), List.of(kept));
      assertThat(first.server(kept).members().warnings()).isEmpty();
    }
  }

  @Test
  void aFormerMemberDoesNotBringItsMapIntoARebuiltCluster() throws IOException {
    Endpoint member = six.get(0);
    Endpoint former = six.get(1);
    ShardMap map = TestMaps.everywhere(List.of(member.toString()), Map.of(), 1).withClusterId(7);
    try (TestServers servers = new TestServers(folder, 2)) {
      RaftCluster server = servers.start(member, List.of(member));
      servers.write();
      Files.createDirectories(servers.folderOf(former));
      Files.writeString(
          servers.folderOf(former).resolve("members"),
          new VersionedList(8, List.of(member, former)).withMap(map).text());

      assertThat(servers.start(former, old).members().warnings()).hasSize(1);

      assertThat(server.leases().shards()).hasSize(2);
      assertThatThrownBy(() -> server.members().add(former.toString()))
          .hasMessageContaining(former + " already has data");
      assertThat(server.list().current()).isEqualTo(new VersionedList(0, List.of(member)));
      assertThat(servers.messages(1)).isEqualTo(1);
    }
  }

  @Test
  void everyServerOfANewClusterNamesTheMembersThatEachHaveData() throws IOException {
    List<Endpoint> four = six.subList(0, 4);
    try (TestServers servers = new TestServers(folder, 1)) {
      startWithTwoStores(servers, four);
      for (Endpoint member : four) {
        StoreMembers members = servers.server(member).members();
        await(
            servers,
            "the cause on " + member,
            () -> members.outsider().orElseThrow().remedy().contains("each have data of shard 0"));
      }
    }
  }

  @Test
  void aServerWithoutAMapNamesTheOtherMemberWithData() throws IOException {
    try (TestServers servers = new TestServers(folder, 1)) {
      startWithTwoStores(servers, old);
      StoreMembers members = servers.server(old.getFirst()).members();
      await(
          servers,
          "the cause",
          () ->
              members.warnings().stream()
                  .anyMatch(it -> it.text().contains(old.get(1) + " also has data")));
    }
  }

  private static void startWithTwoStores(TestServers servers, List<Endpoint> members)
      throws IOException {
    for (Endpoint holder : members.subList(0, 2)) {
      Files.createDirectories(servers.folderOf(holder).resolve("shard-0/store"));
    }
    members.forEach(member -> servers.start(member, members));
  }

  @Test
  @Tag("campaign")
  void aStoreThatWasRestoredOnOneOfSixServersStaysInTheFirstMap() {
    try (TestServers servers = new TestServers(folder, 2)) {
      Endpoint holder = six.getLast();
      StorageSettings settings =
          StorageSettings.defaults(servers.folderOf(holder)).withOptions(SmallStores.OPTIONS);
      for (int shard = 0; shard < 2; shard++) {
        try (Storage store = new RaftShardFiles().fill(settings, StorageContext.system(), shard)) {
          var message = SampleMessages.sized(TestServers.QUEUE, 100);
          assertThat(
                  store
                      .write(WriteBatch.of(new Mutation.Append(TestServers.QUEUE, message)))
                      .toCompletableFuture())
              .succeedsWithin(TestGroup.AWAIT_TIMEOUT);
        }
      }
      servers.startInZones(six);
      servers.write();

      ShardMap map = servers.list().recordedMap().orElseThrow();
      for (int shard = 0; shard < 2; shard++) {
        assertThat(servers.messages(shard)).isEqualTo(2);
        assertThat(map.shard(shard).replicas())
            .contains(holder.toString())
            .map(map::zone)
            .containsExactlyInAnyOrder("z0", "z1", "z2");
      }
      // The holder has led both shards, and hands them to the leaders that the map prefers.
      List<String> preferred = map.shards().stream().map(it -> it.replicas().getFirst()).toList();
      assertThat(preferred).doesNotHaveDuplicates();
      await(
          servers,
          "the leaders " + preferred,
          () -> preferred.equals(names(List.of(servers.awaitServing(0), servers.awaitServing(1)))));
    }
  }
}
