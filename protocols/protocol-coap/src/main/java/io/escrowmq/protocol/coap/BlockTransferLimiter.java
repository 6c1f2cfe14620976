package io.escrowmq.protocol.coap;

import io.escrowmq.spi.storage.TimeSource;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.eclipse.californium.core.coap.BlockOption;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.network.interceptors.MessageInterceptorAdapter;

/**
 * Limits the number of inbound block-wise transfers, because Californium allocates a buffer for the
 * whole body when the first block arrives. A first block beyond the limit is dropped, and the
 * client retransmits it. Thread-safe.
 */
final class BlockTransferLimiter extends MessageInterceptorAdapter {

  private static final int MAX_PER_PEER = 16;
  private static final int MAX_TRANSFERS = 1_000;

  private final TimeSource time;
  private final Runnable dropped;

  /** The time of the last block of each transfer, oldest first. */
  private final SequencedMap<Transfer, Long> open = new LinkedHashMap<>();

  private record Transfer(InetSocketAddress peer, String uri) {}

  BlockTransferLimiter(TimeSource time, Runnable dropped) {
    this.time = time;
    this.dropped = dropped;
  }

  @Override
  public void receiveRequest(Request request) {
    BlockOption block = request.getOptions().getBlock1();
    if (block != null && !admits(request, block)) {
      dropped.run();
      request.cancel();
    }
  }

  private synchronized boolean admits(Request request, BlockOption block) {
    long now = time.nanos();
    while (!open.isEmpty()
        && now - open.firstEntry().getValue() > CoapEndpointFactory.TRANSFER_TIMEOUT.toNanos()) {
      open.pollFirstEntry();
    }
    InetSocketAddress peer = request.getSourceContext().getPeerAddress();
    Transfer transfer = new Transfer(peer, request.getCode() + request.getOptions().getUriString());
    boolean known = open.remove(transfer) != null;
    if (!block.isM() || (!known && block.getNum() > 0)) {
      return true;
    }
    boolean fits = known || hasRoom(peer);
    if (fits) {
      open.put(transfer, now);
    }
    return fits;
  }

  private boolean hasRoom(InetSocketAddress peer) {
    return open.size() < MAX_TRANSFERS
        && open.keySet().stream().filter(it -> it.peer().equals(peer)).count() < MAX_PER_PEER;
  }
}
