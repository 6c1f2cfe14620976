package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Encodes and answers a {@link MemberCall.RaftHeartbeats}. The request and its response are both a
 * sequence of JRaft's messages, each with its length. An empty response means "not accepted".
 */
final class HeartbeatBatch {

  private HeartbeatBatch() {}

  static void write(ByteWriter out, List<AppendEntriesRequest> heartbeats) {
    heartbeats.forEach(heartbeat -> out.bytes32(heartbeat.toByteArray()));
  }

  static List<AppendEntriesRequest> read(ByteReader in) throws IOException {
    List<AppendEntriesRequest> heartbeats = new ArrayList<>();
    while (in.hasMore()) {
      heartbeats.add(AppendEntriesRequest.parseFrom(in.bytes32()));
    }
    return heartbeats;
  }

  /** Passes each heartbeat to its node, and returns the response. Waits for the nodes' locks. */
  static byte[] answer(List<AppendEntriesRequest> heartbeats) {
    ByteWriter out = new ByteWriter();
    for (AppendEntriesRequest heartbeat : heartbeats) {
      out.bytes32(accept(heartbeat).map(AppendEntriesResponse::toByteArray).orElse(new byte[0]));
    }
    return out.toArray();
  }

  /** A node answers a request without entries at once, so it needs no callback. */
  private static Optional<AppendEntriesResponse> accept(AppendEntriesRequest heartbeat) {
    PeerId follower = PeerId.parsePeer(heartbeat.getPeerId());
    return follower != null
            && heartbeat.getEntriesCount() == 0
            && NodeManager.getInstance().get(heartbeat.getGroupId(), follower)
                instanceof RaftServerService node
            && node.handleAppendEntriesRequest(heartbeat, null)
                instanceof AppendEntriesResponse response
            && response.getSuccess()
        ? Optional.of(response)
        : Optional.empty();
  }

  /** Returns the responses in the order of the heartbeats; empty for one that was not accepted. */
  static List<Optional<AppendEntriesResponse>> readResponses(byte[] body, int count)
      throws IOException {
    return MemberCall.decode(
        body,
        in -> {
          List<Optional<AppendEntriesResponse>> responses = new ArrayList<>();
          while (responses.size() < count) {
            byte[] response = in.bytes32();
            responses.add(
                response.length == 0
                    ? Optional.empty()
                    : Optional.of(AppendEntriesResponse.parseFrom(response)));
          }
          return responses;
        });
  }
}
