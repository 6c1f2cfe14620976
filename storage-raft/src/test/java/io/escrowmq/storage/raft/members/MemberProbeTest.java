package io.escrowmq.storage.raft.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.storage.raft.FreePorts;
import io.escrowmq.storage.raft.members.MemberCall.History;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class MemberProbeTest {

  @Test
  void aShardThatIsOpeningHidesNoDataAndIsNotEmpty() throws IOException {
    List<Endpoint> addresses = FreePorts.find(2);
    try (MemberTransport own = new MemberTransport(addresses.getFirst(), Optional.empty());
        MemberTransport added = new MemberTransport(addresses.getLast(), Optional.empty())) {
      added.listen(call ->
          switch (call.shard()) {
            case 0 -> throw new IOException("shard-0 is not running on this server");
            case 1 -> new History(false, false, false).encode();
            default -> new History(true, true, false).encode();
          });
      MemberProbe probe = new MemberProbe(own);

      assertThat(probe.hasStore(added.self(), 3)).isTrue();
      assertThatThrownBy(() -> probe.hasStore(added.self(), 2))
          .hasMessageContaining("shard-0 is not running");
    }
  }
}
