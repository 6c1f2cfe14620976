package io.escrowmq.storage.raft.members;

import static io.escrowmq.storage.raft.placement.ShardMap.NO_CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.storage.raft.TestMaps;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.rescue.RescuedLists;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The server under test is {@code a:1}, and is configured with {@code b:1} and {@code c:1}. */
final class ClusterIdentityTest {

  private static final long OURS = 1;
  private static final long THEIRS = 2;
  private static final Endpoint SELF = new Endpoint("a", 1);
  private static final VersionedList CONFIGURED =
      new VersionedList(0, List.of(SELF, new Endpoint("b", 1), new Endpoint("c", 1)));

  @TempDir private Path folder;

  private MemberList open() {
    return MemberList.open(CONFIGURED.members(), folder.resolve("members"));
  }

  private void addReplica() throws IOException {
    Files.createDirectories(folder.resolve("shard-3"));
  }

  private static VersionedList mapped(long id) {
    return CONFIGURED
        .withMap(TestMaps.everywhere(CONFIGURED.addresses(), Map.of(), 1))
        .withClusterId(id);
  }

  /** Whether the restarted server refuses a heartbeat. */
  private boolean refuses(String sender, VersionedList list, long id) {
    ServerState server = new ServerState("", "", "", false);
    return open()
        .identity()
        .isForeign(
            SELF,
            new MemberState(sender, server, List.of(), List.of(), list, "", id, Optional.empty()));
  }

  @Test
  void aServerWithAMapKnowsItsClusterByTheIdAlone() throws IOException {
    MemberList list = open();
    list.offer(mapped(OURS));

    assertThat(refuses("b:1", mapped(THEIRS).withVersion(9), THEIRS)).isTrue();
    assertThat(refuses("b:1", CONFIGURED.withVersion(9), NO_CLUSTER)).isTrue();
    assertThat(refuses("z:1", mapped(OURS).withVersion(9), OURS)).isFalse();
    assertThat(refuses("b:1", CONFIGURED, OURS)).as("a member that missed the map").isFalse();

    list.offer(mapped(THEIRS).withVersion(9));
    assertThat(list.current()).isEqualTo(mapped(OURS));
    assertThatThrownBy(() -> list.prepareMap(THEIRS)).hasMessageContaining("another cluster");
  }

  @Test
  void aServerWithReplicasTakesOnlyTheFirstMapThatWasAnnounced() throws IOException {
    addReplica();
    assertThat(refuses("b:1", mapped(OURS), OURS)).as("after a restore").isTrue();

    open().prepareMap(OURS);

    assertThat(refuses("b:1", mapped(OURS), OURS)).isFalse();
    assertThat(refuses("b:1", mapped(THEIRS), THEIRS)).isTrue();
  }

  @Test
  void anAbandonedFirstMapDoesNotSplitTheCluster() throws IOException {
    addReplica();
    open().prepareMap(OURS);

    assertThat(refuses("b:1", CONFIGURED, NO_CLUSTER)).isFalse();
    assertThat(refuses("b:1", CONFIGURED, THEIRS)).isFalse();
    assertThat(open().identity().idOrNew()).isEqualTo(OURS);
  }

  @Test
  void anEmptyServerTakesTheMapOfItsMembersAndRemembersTheId() throws IOException {
    Files.createDirectories(folder.resolve("shard-0.generation-0"));
    assertThat(refuses("b:1", mapped(OURS), OURS)).isFalse();
    open().offer(mapped(OURS));
    addReplica();

    Files.writeString(folder.resolve("members"), "damaged");

    assertThat(refuses("b:1", mapped(OURS), OURS)).isFalse();
    assertThat(refuses("b:1", mapped(THEIRS), THEIRS)).isTrue();
  }

  @Test
  void aRescueKeepsTheId() {
    open().offer(mapped(OURS));
    Endpoint survivor = CONFIGURED.members().getLast();

    assertThat(RescuedLists.ofCluster(mapped(OURS), survivor).hasOtherClusterId(mapped(OURS)))
        .isFalse();
    assertThat(RescuedLists.ofShard(mapped(OURS), 0, survivor).hasOtherClusterId(mapped(OURS)))
        .isFalse();
  }

  @Test
  void aLostMemberTakesTheFirstMapOfItsSurvivor() throws IOException {
    Endpoint survivor = CONFIGURED.members().get(1);
    VersionedList rescued = RescuedLists.ofCluster(mapped(OURS), survivor);
    Files.createDirectories(folder.resolve("shard-0/store"));
    assertThat(refuses("b:1", rescued, OURS)).as("a restored store").isTrue();

    Files.createDirectories(folder.resolve("shard-0/agreement"));
    assertThat(refuses("b:1", rescued, OURS)).isFalse();
    assertThat(refuses("b:1", mapped(OURS), OURS)).as("no rescue").isTrue();

    Files.createDirectories(folder.resolve("shard-1/agreement"));
    assertThat(refuses("b:1", rescued, OURS)).as("a shard that was not rescued").isTrue();
  }

  @Test
  void withoutAMapTheAddressesDecide() throws IOException {
    addReplica();

    assertThat(refuses("z:1", VersionedList.parse("4 y:1,z:1"), NO_CLUSTER)).isTrue();
    assertThat(refuses("z:1", VersionedList.parse("4 a:1,b:1"), NO_CLUSTER)).isTrue();
    assertThat(refuses("z:1", VersionedList.parse("4 a:1,z:1"), NO_CLUSTER)).isFalse();
    assertThat(refuses("z:1", CONFIGURED, NO_CLUSTER)).as("a new standby").isFalse();
  }
}
