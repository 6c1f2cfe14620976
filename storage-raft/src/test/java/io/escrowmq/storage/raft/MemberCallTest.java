package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.util.Endpoint;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.storage.raft.CatchUpSource.CopyList;
import io.escrowmq.storage.raft.members.LeaderFitnessReport;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.members.MemberList;
import io.escrowmq.storage.raft.members.MemberState;
import io.escrowmq.storage.raft.members.OutdatedMemberException;
import io.escrowmq.storage.raft.members.RowPage;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the encoding and decoding of requests between members. */
final class MemberCallTest {

  static List<MemberCall> calls() {
    return List.of(
        new MemberCall.Heartbeat(
            new MemberState(
                "a:9870",
                new ServerState("a/1", "a:9876", "a:8080", true),
                List.of(
                    new MemberState.ShardStatus(0, 7, "a:10911", 1L << 33),
                    new MemberState.ShardStatus(
                        1,
                        0,
                        "",
                        5,
                        MemberState.ReplicaKind.LOG_WITH_GAP,
                        new LeaderFitnessReport("its disk is full", false, 12))),
                List.of(
                    new MemberState.LedShard(
                        0, 7, List.of(new MemberState.Follower("b:9870", true, true, 12, 500)))),
                new MemberList.VersionedList(
                    3, List.of(new Endpoint("a", 9870), new Endpoint("b", 1))))),
        new MemberCall.GetHistory(2),
        new MemberCall.Join(1, "b:9870", true, 5),
        new MemberCall.PrepareMap("a:9870", 7),
        new MemberCall.ReadLog(1, 1L << 40, 4096),
        new MemberCall.BeginCopy(3),
        new MemberCall.ReadCopy(3, 9, "log/0.seg", 77, 88),
        new MemberCall.EndCopy(3, 9),
        new MemberCall.ReadRows(1, "topics", Bytes.utf8("a"), Bytes.EMPTY, 100),
        new MemberCall.ListTables(1));
  }

  @ParameterizedTest
  @MethodSource("calls")
  void isReadAsItWasWritten(MemberCall call) throws IOException {
    byte[] bytes = call.encode();
    assertThat(MemberCall.decode(bytes)).isEqualTo(call);
    for (int length = 0; length < bytes.length; length++) {
      if (call instanceof MemberCall.Join && length == bytes.length - Long.BYTES) {
        continue; // a member of 1.2.0 without a cluster id
      }
      byte[] shorter = Arrays.copyOf(bytes, length);
      assertThatThrownBy(() -> MemberCall.decode(shorter)).isInstanceOf(IOException.class);
    }
  }

  /** The lengths are those of the six versions of the heartbeat before 1.2.0. */
  @ParameterizedTest
  @ValueSource(ints = {84, 125, 139, 141, 171, 174})
  void aHeartbeatOfAnUnsupportedReleaseIsRecognized(int length) {
    byte[] old = Arrays.copyOf(calls().getFirst().encode(), length);
    assertThatThrownBy(() -> MemberCall.decode(old))
        .isInstanceOf(OutdatedMemberException.class)
        .hasMessageContainingAll("a:9870 runs a release before 1.2.0", "Stop all servers");
  }

  @Test
  void aJoinRequestMayLackTheClusterId() throws IOException {
    assertThat(MemberCall.decode(HexFormat.of().parseHex("03000000010006623a3938373001")))
        .isEqualTo(new MemberCall.Join(1, "b:9870", true, 0));
  }

  @ParameterizedTest
  @MethodSource("copies")
  void aListOfFilesIsReadAsItWasWritten(CopyList list) throws IOException {
    assertThat(CopyList.decode(list.encode())).isEqualTo(list);
  }

  /** Members of different versions exchange these bytes during an upgrade. */
  @Test
  void callsKeepTheirWireFormat() {
    assertThat(calls().stream().map(call -> HexFormat.of().formatHex(call.encode())))
        .containsExactly(
            "01 0006613a39383730 0003612f31 0006613a39383736 0006613a38303830 01 0002"
                .concat(" 00000000 0000000000000007 0007613a3130393131 0000000200000000")
                .concat(" 00000001 0000000000000000 0000 0000000000000005")
                .concat(" 0001 00000000 0000000000000007 01")
                .concat(" 0006623a39383730 01 01 000000000000000c 00000000000001f4")
                .concat(" 000c3320613a393837302c623a31 00 02 0000 01 00000000")
                .concat(" 0010697473206469736b2069732066756c6c 00 0000000c")
                .concat(" 020202 0000000000000000 0000 0000000000000000 0000000000000000 00000000")
                .replace(" ", ""),
            "0200000002",
            "03000000010006623a39383730010000000000000005",
            "200006613a393837300000000000000007",
            "040000000100000100000000000000100002",
            "050000000302",
            "060000000300000000000000090009" + "6c6f672f302e736567000000000000004d00000058",
            "07000000030000000000000009",
            "08000000010006746f70696373000000016100000000" + "00000064",
            "0900000001");
  }

  @Test
  void answersKeepTheirWireFormat() throws IOException {
    RowPage page = new RowPage(List.of(new TableRow(Bytes.utf8("k"), Bytes.EMPTY, 3)), true);
    assertThat(HexFormat.of().formatHex(page.encode()))
        .isEqualTo("01" + "00000001" + "000000016b" + "00000000" + "0000000000000003");
    assertThat(RowPage.decode(page.encode())).isEqualTo(page);
    assertThat(HexFormat.of().formatHex(new CopyList(2, Map.of("f", 9L)).encode()))
        .isEqualTo("0000000000000002" + "00000001" + "000166" + "0000000000000009");
  }

  static List<CopyList> copies() {
    return List.of(
        new CopyList(1, Map.of()), new CopyList(2, Map.of("log/1", 1L << 35, "views/CURRENT", 9L)));
  }

  /** Arbitrary bytes must either decode to a request or be rejected. */
  @FuzzTest(maxDuration = "60s")
  void call(byte[] bytes) {
    try {
      Assertions.assertNotNull(MemberCall.decode(bytes));
    } catch (IOException expected) {
      Assertions.assertNotNull(expected);
    }
  }
}
