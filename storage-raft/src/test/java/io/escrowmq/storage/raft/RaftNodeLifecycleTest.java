package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.NodeOptions;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.library.JvmSignalGuard;
import io.escrowmq.storage.raft.library.MemberServiceFactory;
import io.escrowmq.storage.raft.library.SyncLatencyTracker;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

final class RaftNodeLifecycleTest {

  /** Must run before JRaft creates its first node in this process. */
  @BeforeAll
  static void keepSignal() {
    boolean _ = JvmSignalGuard.preserveHandler();
  }

  /** A node whose shutdown never finishes. */
  private static final class EndlessNode extends NodeImpl {

    private final CountDownLatch lost = new CountDownLatch(1);

    EndlessNode() {
      super("shard-0", new PeerId("127.0.0.1", 2));
    }

    @Override
    public synchronized void join() throws InterruptedException {
      lost.await();
    }

    @Override
    public NodeOptions getOptions() {
      NodeOptions options = new NodeOptions();
      options.setServiceFactory(
          new MemberServiceFactory(
              Disk.real(), Disk.real(), new SyncLatencyTracker(TimeSource.system())));
      return options;
    }
  }

  @Test
  void aMemberIsOpenedAgainAlsoIfTheLibraryNeverEndsItsNode() {
    EndlessNode node = new EndlessNode();
    RaftNodeLifecycle.shutDown(node, Duration.ofMillis(20));
    assertThat(node.lost.getCount()).isOne();
    node.lost.countDown();
  }
}
