package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.settings.GrpcListenerRules;
import io.escrowmq.protocol.grpc.settings.GrpcOptions;
import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.SecondaryProtocolProvider;
import io.escrowmq.protocol.net.TlsMode;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import java.util.Map;

/** Provides RocketMQ's gRPC protocol, version 2. Thread-safe. */
public final class GrpcProtocolProvider extends SecondaryProtocolProvider {

  /** The name of the protocol. */
  static final String ID = GrpcOptions.ID;

  /** The memory for requests, shared by all listeners of the process. */
  private final FrameMemory requests = new FrameMemory();

  private final FrameMemory calls = new FrameMemory();

  /** For {@link java.util.ServiceLoader}. */
  public GrpcProtocolProvider() {
    super(ID, GrpcOptions.ALL, new GrpcListenerRules());
  }

  @Override
  public boolean isProtected(Map<String, String> options) {
    return TlsMode.isEnforced(options);
  }

  @Override
  public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
    return GrpcListener.start(GrpcSettings.parse(settings), context, requests, calls);
  }
}
