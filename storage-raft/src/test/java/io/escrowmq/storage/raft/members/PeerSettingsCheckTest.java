package io.escrowmq.storage.raft.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.raft.FreePorts;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Verifies the configuration conflicts that a server detects before it joins the group. */
final class PeerSettingsCheckTest {

  private final List<Endpoint> members = FreePorts.find(3);
  private final Endpoint self = members.getFirst();
  private final Endpoint other = members.get(1);
  private final MemberTransport here = new MemberTransport(self, Optional.empty());
  private final MemberTransport there = new MemberTransport(other, Optional.empty());
  private volatile MemberState answer = state(other, members, 3);
  private volatile int omittedBytes;

  @BeforeEach
  void listen() {
    there.listen(_ -> Arrays.copyOf(answer.encode(), answer.encode().length - omittedBytes));
  }

  @AfterEach
  void close() {
    here.close();
    there.close();
  }

  @Test
  void anotherOneWithTheSameSettingsIsWelcome() {
    assertThatCode(this::check).doesNotThrowAnyException();
    assertThat(PeerSettingsCheck.warnings(List.of(state(self, members, 3), answer))).isEmpty();
  }

  @Test
  void aRunningMemberOfAnUnsupportedReleaseStopsTheStart() {
    // A heartbeat of 1.1.0 lacks the cluster id, the zone, the sizes and the map.
    omittedBytes = Long.BYTES + Short.BYTES + 3 * Long.BYTES + Integer.BYTES;
    assertThatThrownBy(this::check)
        .isInstanceOfSatisfying(
            StorageException.class,
            it -> assertThat(it.remedy()).contains("Stop all servers for this upgrade"))
        .hasMessageContaining(other + " runs a release before 1.2.0");

    omittedBytes = 0;
    assertThat(check()).isEqualTo(3);
  }

  @Test
  void twoServersWithOneAddressAreNamed() {
    answer = state(self, members, 3);
    assertThatThrownBy(this::check)
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining(other.toString())
        .hasMessageContaining(self + ", and so does this server");
  }

  @Test
  void anotherNumberOfShardsIsNamedWithBothServers() {
    answer = state(other, members, 2);
    assertThatThrownBy(this::check)
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessage(
            "escrowmq.cluster.shards is 3 on server %s and 2 on server %s".formatted(self, other));
    assertThat(PeerSettingsCheck.warnings(List.of(state(self, members, 3), answer))).hasSize(1);
  }

  @Test
  void aServerWithTheFormerSettingLearnsTheNumberOfShards() {
    answer = state(other, members, 4);
    assertThat(check()).isEqualTo(4);
  }

  @Test
  void otherMembersAreNamed() {
    answer = state(other, List.of(self, other, new Endpoint("127.0.0.1", 1)), 3);
    assertThatThrownBy(this::check)
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("storage.raft.members");
  }

  /** A joining server lists more members than a store that started with a single member. */
  @Test
  void aServerMayKnowMoreMembersThanTheOneThatItIsToJoin() {
    answer = state(other, List.of(other), 3);
    assertThatCode(this::check).doesNotThrowAnyException();
  }

  private int check() {
    return new PeerSettingsCheck(here, new MemberList(members), () -> state(self, members, 3))
        .check(_ -> {});
  }

  private static MemberState state(Endpoint member, List<Endpoint> members, int shards) {
    return new MemberState(
        member.toString(),
        new ServerState("", "", "", false),
        IntStream.range(0, shards)
            .mapToObj(shard -> new MemberState.ShardStatus(shard, 0, "", 0))
            .toList(),
        List.of(),
        new MemberList.VersionedList(0, members));
  }
}
