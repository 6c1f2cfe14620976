package io.escrowmq.protocol.remoting;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkCall;
import io.escrowmq.spi.protocol.security.Caller;

/** Responds to each link request with its own body. */
final class FakeLinks implements LinkServices {

  @Override
  public byte[] handle(LinkCall call, String site, byte[] body, ClientConnection from) {
    return body;
  }

  @Override
  public LinkServices as(Caller caller) {
    return this;
  }

  @Override
  public LinkAdmin admin() {
    throw new UnsupportedOperationException("the remoting protocol does not administer links");
  }
}
