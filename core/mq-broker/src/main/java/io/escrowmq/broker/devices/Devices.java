package io.escrowmq.broker.devices;

import io.escrowmq.broker.runtime.Background;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.sending.Sending;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.PopLeases;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.access.PathRights;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.protocol.devices.DeviceSessions;
import io.escrowmq.spi.protocol.devices.RetainedMessages;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Provides the services that device protocols need in addition to the standard broker services. Thread-safe.
 */
public final class Devices {

  private final DeviceSending sending;
  private final DeviceQueues queues;
  private final DeviceTables tables;
  private final RetainedRows retained;
  private final SessionDesk desk;

  /**
   * Creates the services without reading the store.
   * @param parts the components of the send path
   * @param usual the send services that the other protocols use
   */
  public Devices(
      Sending.Parts parts,
      SendServices usual,
      BrokerSettings settings,
      Background background,
      Authority authority,
      Kept kept) {
    Storage storage = parts.inlet().storage();
    this.retained = new RetainedRows(storage.tables(), background.workers());
    this.queues = new DeviceQueues(storage.log(), parts.topics(), settings);
    this.tables = new DeviceTables(storage, kept.ages());
    this.desk = kept.sessions();
    PathRights rights = new PathRights(authority, settings.cluster());
    this.sending = new DeviceSending(parts, usual, rights, retained);
  }

  /**
   * The components that device support shares with retention.
   */
  public record Kept(SessionDesk sessions, RetentionClock ages) {}

  /**
   * Returns the services for a device protocol, given a broker that performs no permission checks.
   */
  public DeviceServices with(BrokerServices broker) {
    return new Door(
        broker.as(Caller.NOBODY),
        broker.consuming().popping().leases(),
        sending,
        queues,
        tables,
        retained,
        desk);
  }

  /**
   * Returns the admin service for device sessions.
   */
  public DeviceDesk desk() {
    return desk;
  }

  /**
   * Notifies watchers that the queue has new messages. Does not block.
   */
  public void appended(QueueId queue) {
    queues.appended(queue);
  }

  /**
   * Returns the queues that device protocols watch for new messages.
   */
  public Set<QueueId> waitedFor() {
    return queues.waitedFor();
  }

  private record Door(
      BrokerServices broker,
      PopLeases leases,
      DeviceSending sending,
      DeviceQueues log,
      DeviceRows rows,
      RetainedMessages retained,
      SessionDesk desk)
      implements DeviceServices {

    @Override
    public CompletionStage<Boolean> publish(Caller caller, DeviceSend send) {
      return Failures.translateStage(() -> sending.publish(caller, send));
    }

    @Override
    public CompletionStage<SendServices.SentOnce> publishOnce(
        Caller caller, SendRequest request, SendServices.SendKey key) {
      return Failures.translateStage(() -> sending.publishOnce(caller, request, key));
    }

    @Override
    public CompletionStage<List<Delivery.Outcome>> giveBack(
        String consumerGroup, List<Delivery> deliveries) {
      return leases.hold(consumerGroup, deliveries, 0);
    }

    @Override
    public boolean isReadable(String topic) {
      return log.isReadable(topic);
    }

    @Override
    public Registration show(DeviceSessions sessions) {
      return desk.show(sessions);
    }
  }
}
