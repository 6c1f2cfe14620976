package io.escrowmq.storage.raft.library;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** JRaft counts a snapshot as loaded only if sending each of its responses succeeds. */
final class InstallSnapshotProcessorTest {

  private static final PeerId MEMBER = new PeerId("127.0.0.1", 2);

  private final List<RpcRequestClosure> underWay = new ArrayList<>();
  private final InstallSnapshotProcessor answers = new InstallSnapshotProcessor();
  private boolean loading;

  /**
   * Returns a node that fails as JRaft does when a request is repeated while its snapshot is being
   * loaded.
   */
  private final NodeImpl member =
      new NodeImpl("shard-0", MEMBER) {
        @Override
        public Message handleInstallSnapshot(
            InstallSnapshotRequest request, RpcRequestClosure answer) {
          underWay.add(answer);
          if (loading) {
            throw new NullPointerException("curCopier");
          }
          loading = true;
          return null;
        }
      };

  /** Must run before JRaft creates its first node in this process. */
  @BeforeAll
  static void keepSignal() {
    boolean _ = JvmSignalGuard.preserveHandler();
  }

  @BeforeEach
  void register() {
    NodeManager.getInstance().addAddress(MEMBER.getEndpoint());
    assertThat(NodeManager.getInstance().add(member)).isTrue();
  }

  @AfterEach
  void remove() {
    NodeManager.getInstance().remove(member);
    NodeManager.getInstance().removeAddress(MEMBER.getEndpoint());
  }

  @Test
  void aRequestThatCameAgainWhileItsSnapshotWasLoadedIsAnsweredOnce() {
    Leader first = new Leader();
    Leader again = new Leader();
    answers.handleRequest(first, request());
    answers.handleRequest(again, request());
    assertThat(again.heard).hasSize(1);

    underWay.forEach(answer -> answer.sendResponse(InstallSnapshotResponse.getDefaultInstance()));

    assertThat(first.heard).hasSize(1);
    assertThat(again.heard).hasSize(1);
  }

  @Test
  void theReasonOfAFailureMayHaveAPercentSign() {
    Leader leader = new Leader();
    answers.handleRequest(leader, request());

    underWay.getFirst().run(new Status(RaftError.EIO.getNumber(), "the disk is 97 % full"));

    assertThat(leader.heard)
        .singleElement()
        .isInstanceOfSatisfying(
            ErrorResponse.class,
            answer -> assertThat(answer.getErrorMsg()).isEqualTo("the disk is 97 % full"));
  }

  private static InstallSnapshotRequest request() {
    return InstallSnapshotRequest.newBuilder()
        .setGroupId("shard-0")
        .setServerId("127.0.0.1:1")
        .setPeerId(MEMBER.toString())
        .setTerm(1)
        .setUri("remote://127.0.0.1:1/1")
        .buildPartial();
  }

  /** A leader's connection that rejects a second response, as the real transport does. */
  private static final class Leader implements RpcContext {

    private final List<Object> heard = new ArrayList<>();

    @Override
    public void sendResponse(Object answer) {
      heard.add(answer);
      if (heard.size() > 1) {
        throw new IllegalStateException("Should not send rpc response repeatedly!");
      }
    }

    @Override
    public Connection getConnection() {
      throw new UnsupportedOperationException();
    }

    @Override
    public String getRemoteAddress() {
      return "127.0.0.1:1";
    }
  }
}
