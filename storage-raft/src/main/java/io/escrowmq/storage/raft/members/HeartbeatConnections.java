package io.escrowmq.storage.raft.members;

import com.alipay.remoting.LifeCycleException;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.storage.raft.library.CallMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The connections of the {@link HeartbeatBatcher}. They carry nothing else, so that no entry or
 * copied file delays a heartbeat. Close them after the groups. Thread-safe.
 */
final class HeartbeatConnections implements HeartbeatBatcher.Transport, AutoCloseable {

  private final RpcClient client;
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1,
          Thread.ofPlatform().daemon().name("raft-heartbeats").factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  HeartbeatConnections(RpcClient client) {
    this.client = client;
  }

  @Override
  public boolean isConnected(Endpoint server) {
    try {
      return client.checkConnection(server, true);
    } catch (LifeCycleException _) {
      return false; // this server is stopping
    }
  }

  @Override
  public CompletionStage<byte[]> request(Endpoint server, MemberCall call, Duration timeout) {
    // The transport's timeout does not include a reconnection.
    var result = new CompletableFuture<byte[]>().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS);
    try {
      client.invokeAsync(
          server,
          new CallMessage(call.encode()),
          (response, failure) -> {
            if (failure != null) {
              result.completeExceptionally(failure);
              return;
            }
            try {
              result.complete(MemberTransport.bodyOf(server, response));
            } catch (IOException e) {
              result.completeExceptionally(e);
            }
          },
          timeout.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      result.completeExceptionally(e);
    } catch (RemotingException | RuntimeException e) {
      result.completeExceptionally(e);
    }
    return result;
  }

  @Override
  public void runAfter(long delayNanos, Runnable task) {
    var _ = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    timer.shutdown();
    client.shutdown();
  }
}
