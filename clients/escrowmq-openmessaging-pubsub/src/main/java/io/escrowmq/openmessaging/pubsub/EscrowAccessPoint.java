package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.openmessaging.api.Consumer;
import io.openmessaging.api.MessagingAccessPoint;
import io.openmessaging.api.Producer;
import io.openmessaging.api.PullConsumer;
import io.openmessaging.api.batch.BatchConsumer;
import io.openmessaging.api.order.OrderConsumer;
import io.openmessaging.api.order.OrderProducer;
import io.openmessaging.api.transaction.LocalTransactionChecker;
import io.openmessaging.api.transaction.TransactionProducer;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for applications. Attributes are parsed only when a producer or consumer is
 * created, because the API hides the cause of any failure to create the access point itself.
 * Properties passed to a call override the access point's attributes. Thread-safe.
 */
public class EscrowAccessPoint implements MessagingAccessPoint {

  private static final String VERSION = "2.2.1-pubsub";

  private final Properties attributes;

  /** Creates an access point with the attributes that the application passed to the builder. */
  protected EscrowAccessPoint(Properties attributes) {
    this.attributes = attributes;
  }

  @Override
  public final String version() {
    return VERSION;
  }

  @Override
  public final Properties attributes() {
    return attributes;
  }

  @Override
  public final Producer createProducer(@Nullable Properties properties) {
    return create(
        properties, all -> new EscrowProducer(DriverSettings.of(all), DriverPayloadCodec.of(all)));
  }

  @Override
  public final OrderProducer createOrderProducer(@Nullable Properties properties) {
    return create(
        properties,
        all -> new EscrowOrderProducer(DriverSettings.of(all), DriverPayloadCodec.of(all)));
  }

  @Override
  public final TransactionProducer createTransactionProducer(
      @Nullable Properties properties, @Nullable LocalTransactionChecker checker) {
    return create(
        properties,
        all ->
            new EscrowTransactionProducer(
                DriverSettings.of(all), DriverPayloadCodec.of(all), checker));
  }

  @Override
  public final TransactionProducer createTransactionProducer(@Nullable Properties properties) {
    return createTransactionProducer(properties, null);
  }

  @Override
  public final Consumer createConsumer(@Nullable Properties properties) {
    return create(
        properties, all -> new EscrowConsumer(consumerSettings(all), DriverPayloadCodec.of(all)));
  }

  @Override
  public final PullConsumer createPullConsumer(@Nullable Properties properties) {
    return create(properties, all -> new EscrowPullConsumer(consumerSettings(all)));
  }

  @Override
  public final BatchConsumer createBatchConsumer(@Nullable Properties properties) {
    return create(
        properties,
        all -> new EscrowBatchConsumer(consumerSettings(all), DriverPayloadCodec.of(all)));
  }

  @Override
  public final OrderConsumer createOrderedConsumer(@Nullable Properties properties) {
    return create(
        properties,
        all -> new EscrowOrderConsumer(consumerSettings(all), DriverPayloadCodec.of(all)));
  }

  /**
   * Parses a consumer's settings. The group id is required: applications that shared a default
   * group would each receive only part of a topic's messages.
   */
  private static DriverSettings consumerSettings(Map<String, String> all) {
    DriverSettings settings = DriverSettings.of(all);
    if (settings.consumerId().isEmpty()) {
      throw new DriverException(
          DriverErrorCode.BAD_SETTING,
          "the consumer has no id: set the property GROUP_ID to a value that all instances"
              + " of this application share and no other application uses");
    }
    return settings;
  }

  private <T> T create(@Nullable Properties properties, Function<Map<String, String>, T> factory) {
    Map<String, String> all = new HashMap<>();
    for (String name : attributes.stringPropertyNames()) {
      all.put(name, attributes.getProperty(name));
    }
    if (properties != null) {
      for (String name : properties.stringPropertyNames()) {
        all.put(name, properties.getProperty(name));
      }
    }
    return PubSubExceptions.translated(() -> factory.apply(all));
  }
}
