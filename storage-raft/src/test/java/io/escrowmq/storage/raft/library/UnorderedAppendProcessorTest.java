package io.escrowmq.storage.raft.library;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class UnorderedAppendProcessorTest {

  static {
    boolean _ = JvmSignalGuard.preserveHandler(); // ThreadSignalTest may run later in this JVM
  }

  private static final AppendEntriesRequest REQUEST =
      AppendEntriesRequest.newBuilder()
          .setGroupId("shard-0")
          .setServerId("127.0.0.1:1")
          .setPeerId("127.0.0.1:2")
          .setTerm(1)
          .setPrevLogTerm(0)
          .setPrevLogIndex(0)
          .setCommittedIndex(0)
          .build();

  private final List<RpcRequestClosure> underWay = new ArrayList<>();
  private final List<Object> heard = new ArrayList<>();

  /** Returns a node that responds only when the test tells it to. */
  private final NodeImpl member =
      new NodeImpl("shard-0", new PeerId("127.0.0.1", 2)) {
        @Override
        public @Nullable Message handleAppendEntriesRequest(
            AppendEntriesRequest request, RpcRequestClosure answer) {
          underWay.add(answer);
          return null;
        }
      };

  @Test
  void anAnswerWaitsForNoOtherOne() {
    UnorderedAppendProcessor answers = new UnorderedAppendProcessor(new RequestBufferPool());
    Leader leader = new Leader(heard);
    answers.processRequest0(member, REQUEST, closure(leader));
    answers.processRequest0(member, REQUEST, closure(leader));
    answers.processRequest0(member, REQUEST, closure(leader));

    for (int last = underWay.size() - 1; last >= 0; last--) {
      underWay.get(last).sendResponse(answer(last));
    }

    assertThat(heard).containsExactly(answer(2), answer(1), answer(0));
  }

  private static RpcRequestClosure closure(RpcContext leader) {
    return new RpcRequestClosure(leader, AppendEntriesResponse.getDefaultInstance());
  }

  private static Message answer(int lastIndex) {
    return AppendEntriesResponse.newBuilder()
        .setTerm(1)
        .setSuccess(true)
        .setLastLogIndex(lastIndex)
        .build();
  }

  private record Leader(List<Object> heard) implements RpcContext, Connection {

    @Override
    public void sendResponse(Object answer) {
      heard.add(answer);
    }

    @Override
    public Connection getConnection() {
      return this;
    }

    @Override
    public String getRemoteAddress() {
      return "127.0.0.1:1";
    }

    @Override
    public @Nullable Object getAttribute(String key) {
      return null;
    }

    @Override
    public void setAttribute(String key, Object value) {}

    @Override
    public @Nullable Object setAttributeIfAbsent(String key, Object value) {
      return null;
    }

    @Override
    public void close() {}
  }
}
