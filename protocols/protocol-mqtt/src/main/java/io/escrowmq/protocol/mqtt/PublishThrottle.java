package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.SessionHandle;
import io.escrowmq.spi.protocol.QuotaLimiter;
import java.util.concurrent.TimeUnit;

/**
 * Holds back a PUBLISH packet that exceeds a quota; the connection stops reading meanwhile. MQTT
 * has no temporary refusal: a client discards the message after a negative acknowledgement.
 * Confined to the event loop.
 */
final class PublishThrottle {

  private final MqttConnection connection;
  private final SessionHandle session;
  private boolean waiting;

  /** Whether the next packet has already been counted against the quota. */
  private boolean granted;

  PublishThrottle(MqttConnection connection, SessionHandle session) {
    this.connection = connection;
    this.session = session;
  }

  /** Returns whether the next packet may be published; if so, the caller must publish it now. */
  boolean tryAcquire(String topic, int bytes) {
    if (waiting) {
      return false;
    }
    if (granted) {
      granted = false;
      return true;
    }
    QuotaLimiter.SendPermit permit = session.reserveSend(topic, bytes);
    if (permit.delayMs() == 0) {
      return true;
    }
    waiting = true;
    granted = permit.granted();
    var _ = connection.eventLoop().schedule(this::resume, permit.delayMs(), TimeUnit.MILLISECONDS);
    return false;
  }

  private void resume() {
    waiting = false;
    connection.processBacklog();
  }
}
