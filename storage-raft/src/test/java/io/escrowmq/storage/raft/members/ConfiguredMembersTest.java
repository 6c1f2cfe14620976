package io.escrowmq.storage.raft.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.storage.raft.TestMaps;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server whose settings list six members takes the members and the shards of its cluster. */
final class ConfiguredMembersTest {

  private static final List<Endpoint> SIX =
      IntStream.rangeClosed(1, 6).mapToObj(port -> new Endpoint("a", port)).toList();
  private static final List<Endpoint> THREE = SIX.subList(0, 3);

  @TempDir private Path folder;

  private final MemberList list = new MemberList(SIX);

  private ConfiguredMembers withTwelveShards() {
    return new ConfiguredMembers(SIX, SIX.getFirst(), list, folder, 12);
  }

  private static MemberState withTwoShards(VersionedList list) {
    return new MemberState(
        "a:2",
        new ServerState("", "", "", false),
        List.of(new MemberState.ShardStatus(0, 0, "", 0), new MemberState.ShardStatus(1, 0, "", 0)),
        List.of(),
        list);
  }

  @Test
  void onlyAClusterAmongTheConfiguredMembersIsFollowed() {
    ConfiguredMembers configured = withTwelveShards();
    configured.onHeartbeat(withTwoShards(new VersionedList(0, SIX)));
    configured.onHeartbeat(withTwoShards(new VersionedList(0, List.of(new Endpoint("b", 1)))));

    assertThat(list.current().isProvisional()).isTrue();
    assertThat(configured.shards()).isEqualTo(12);

    configured.onHeartbeat(withTwoShards(new VersionedList(0, THREE)));
    configured.onHeartbeat(withTwoShards(new VersionedList(0, SIX.subList(3, 6))));
    assertThat(list.current()).isEqualTo(new VersionedList(0, THREE));
    assertThat(configured.shards()).isEqualTo(2);

    list.offer(list.current().withMap(TestMaps.everywhere(List.of("a:1"), Map.of(), 5)));
    assertThat(configured.shards()).isEqualTo(5);
  }

  @Test
  void aClusterOfThreeStaysOneWhenItsSettingsNameSix() {
    new ConfiguredMembers(THREE, THREE.getFirst(), new MemberList(THREE), folder, 2).compare();
    withTwelveShards().recallInitialMembers();
    assertThat(list.current()).isEqualTo(new VersionedList(0, THREE));
  }
}
