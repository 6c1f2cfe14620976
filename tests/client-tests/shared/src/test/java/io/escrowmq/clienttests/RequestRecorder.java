package io.escrowmq.clienttests;

import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/**
 * Records the requests of one client, so that a test can wait for a refusal instead of waiting for
 * time to pass. Clients 4.x report the responses of synchronous requests only.
 */
final class RequestRecorder implements RPCHook {
  private static final int NO_PERMISSION = 16;

  private final List<RPCHook> delegates;
  private final List<Integer> sent = new CopyOnWriteArrayList<>();
  private final List<Integer> refused = new CopyOnWriteArrayList<>();

  RequestRecorder(RPCHook... delegates) {
    this.delegates = List.of(delegates);
  }

  @Override
  public void doBeforeRequest(String address, RemotingCommand request) {
    delegates.forEach(delegate -> delegate.doBeforeRequest(address, request));
    sent.add(request.getCode());
  }

  @Override
  public void doAfterResponse(String address, RemotingCommand request, RemotingCommand response) {
    delegates.forEach(delegate -> delegate.doAfterResponse(address, request, response));
    if (response != null && response.getCode() == NO_PERMISSION) {
      refused.add(request.getCode());
    }
  }

  /** Waits until the client has started a request with this code. */
  void awaitRequest(int code) {
    await("request " + code).atMost(Inbox.AWAIT_TIMEOUT).until(() -> sent.contains(code));
  }

  /** Waits for a refusal of a request with this code that no earlier call has waited for. */
  void awaitRefusal(int code) {
    await("refusal of request " + code)
        .atMost(Inbox.AWAIT_TIMEOUT)
        .until(() -> refused.remove(Integer.valueOf(code)));
  }
}
