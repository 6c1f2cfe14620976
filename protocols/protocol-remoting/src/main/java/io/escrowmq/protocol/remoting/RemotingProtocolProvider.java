package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.TlsMode;
import io.escrowmq.protocol.remoting.settings.RemotingListeners;
import io.escrowmq.protocol.remoting.settings.RemotingOptions;
import io.escrowmq.protocol.remoting.settings.RemotingSettings;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.storage.StorageOption;
import java.util.List;
import java.util.Map;

/**
 * Serves RocketMQ 4.x and 5.x remoting clients, with the name server and broker roles in one
 * process. All servers that one provider starts share the memory for partially received requests.
 * Thread-safe.
 */
public final class RemotingProtocolProvider implements ProtocolProvider {

  /** The name of the protocol. */
  static final String ID = RemotingOptions.ID;

  private final FrameMemory memory = new FrameMemory();

  /** For {@link java.util.ServiceLoader}. */
  public RemotingProtocolProvider() {}

  @Override
  public String id() {
    return ID;
  }

  @Override
  public boolean namesCallers() {
    return true;
  }

  @Override
  public List<StorageOption> options() {
    return RemotingOptions.ALL;
  }

  @Override
  public boolean isProtected(Map<String, String> options) {
    return TlsMode.isEnforced(options);
  }

  @Override
  public ListenerRules listeners() {
    return new RemotingListeners();
  }

  @Override
  public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
    return RemotingServer.start(RemotingSettings.parse(settings), context, memory);
  }
}
