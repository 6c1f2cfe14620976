package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkCall;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.Internal;

/**
 * The broker's services for links, which copy messages between sites. Protocols pass request and
 * response bodies on without decoding them. Thread-safe; blocks.
 */
@Internal
public interface LinkServices {

  /**
   * The name prefix of the consumer group whose offsets track the messages that another site has
   * received.
   */
  String GROUP_PREFIX = "%LINK%";

  /**
   * Serves a request of another site and returns the body of the response.
   *
   * @param site the name of the requesting site, which must be the name of the caller's user
   */
  byte[] handle(LinkCall call, String site, byte[] body, ClientConnection from);

  /** Returns services that check each topic and message against the caller's permissions. */
  LinkServices as(Caller caller);

  /** Returns the admin service for links. */
  LinkAdmin admin();
}
