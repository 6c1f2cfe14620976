package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Problem;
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
 * Where an application begins. Attributes are read when something is created, because the API hides
 * every reason why an access point itself could not be made; those of the call outweigh those of
 * the access point. Thread-safe.
 */
public class EscrowAccessPoint implements MessagingAccessPoint {

  private static final String VERSION = "2.2.1-pubsub";

  private final Properties attributes;

  /** With what the application gave to the builder. */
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
    return create(properties, all -> new EscrowProducer(DriverSettings.of(all), Payloads.of(all)));
  }

  @Override
  public final OrderProducer createOrderProducer(@Nullable Properties properties) {
    return create(
        properties, all -> new EscrowOrderProducer(DriverSettings.of(all), Payloads.of(all)));
  }

  @Override
  public final TransactionProducer createTransactionProducer(
      @Nullable Properties properties, @Nullable LocalTransactionChecker checker) {
    return create(
        properties,
        all -> new EscrowTransactionProducer(DriverSettings.of(all), Payloads.of(all), checker));
  }

  @Override
  public final TransactionProducer createTransactionProducer(@Nullable Properties properties) {
    return createTransactionProducer(properties, null);
  }

  @Override
  public final Consumer createConsumer(@Nullable Properties properties) {
    return create(properties, all -> new EscrowConsumer(consuming(all), Payloads.of(all)));
  }

  @Override
  public final PullConsumer createPullConsumer(@Nullable Properties properties) {
    return create(properties, all -> new EscrowPullConsumer(consuming(all)));
  }

  @Override
  public final BatchConsumer createBatchConsumer(@Nullable Properties properties) {
    return create(properties, all -> new EscrowBatchConsumer(consuming(all), Payloads.of(all)));
  }

  @Override
  public final OrderConsumer createOrderedConsumer(@Nullable Properties properties) {
    return create(properties, all -> new EscrowOrderConsumer(consuming(all), Payloads.of(all)));
  }

  /** Each application that subscribes to a topic gets its messages: it has to say who it is. */
  private static DriverSettings consuming(Map<String, String> all) {
    DriverSettings settings = DriverSettings.of(all);
    if (settings.consumerId().isEmpty()) {
      throw new DriverException(
          Problem.BAD_SETTING,
          "the consumer has no id: set the property GROUP_ID, the same for all instances of an"
              + " application, another one for each application");
    }
    return settings;
  }

  private <T> T create(@Nullable Properties properties, Function<Map<String, String>, T> maker) {
    Map<String, String> all = new HashMap<>();
    for (String name : attributes.stringPropertyNames()) {
      all.put(name, attributes.getProperty(name));
    }
    if (properties != null) {
      for (String name : properties.stringPropertyNames()) {
        all.put(name, properties.getProperty(name));
      }
    }
    return Errors.translated(() -> maker.apply(all));
  }
}
