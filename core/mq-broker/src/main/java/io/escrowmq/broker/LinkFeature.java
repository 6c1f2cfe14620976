package io.escrowmq.broker;

import io.escrowmq.broker.devices.DeviceSupport;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.tx.RandomBytesSource;

/** The broker's side of links. The module {@code links} implements this feature. */
public interface LinkFeature extends BrokerFeature {

  /** Creates the feature of one broker from the broker's components. */
  @FunctionalInterface
  interface Factory {

    /** For a broker that rejects the requests of links. */
    Factory NONE = (_, _, _, _, _, _) -> new DisabledLinks();

    LinkFeature create(
        BrokerCore core,
        SendComponents sending,
        ReadComponents reading,
        DeviceSupport devices,
        OutboxComponents outboxes,
        RandomBytesSource random);
  }

  LinkServices services();

  /** Whether a link copies the topic to another site. Served from memory. */
  default boolean copies(String topic) {
    return false;
  }

  /** Extends the readers that retention consults with the messages that links must still copy. */
  QueueReaders withUncopiedMessages(QueueReaders readers);
}
