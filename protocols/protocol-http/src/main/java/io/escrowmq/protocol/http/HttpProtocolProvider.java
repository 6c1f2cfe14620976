package io.escrowmq.protocol.http;

import io.escrowmq.protocol.http.routing.LocalShardRegistry;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.PortSettings;
import io.escrowmq.protocol.net.ProtocolOptions;
import io.escrowmq.protocol.net.SecondaryProtocolProvider;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import java.util.Map;

/**
 * Provides sending and consuming over HTTP/1.1 and HTTP/2. The settings are described in {@link
 * HttpSettings}. Thread-safe.
 */
public final class HttpProtocolProvider extends SecondaryProtocolProvider {

  /** The name of the protocol. */
  static final String ID = "http";

  /** The memory for request bodies, shared by all listeners of the process. */
  private final FrameMemory requests = new FrameMemory();

  private final LocalShardRegistry localShards = new LocalShardRegistry();

  /** For {@link java.util.ServiceLoader}. */
  public HttpProtocolProvider() {
    super(ID, HttpSettings.OPTIONS, new HttpListenerRules());
  }

  @Override
  public boolean isProtected(Map<String, String> options) {
    return PortSettings.isEncrypted(new ProtocolOptions(HttpSettings.PREFIX, options));
  }

  @Override
  public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
    return HttpServer.start(HttpSettings.parse(settings), context, requests, localShards);
  }
}
