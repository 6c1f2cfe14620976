package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.internal.MessageValidator;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.openmessaging.KeyValue;
import io.openmessaging.MessagingAccessPoint;
import io.openmessaging.OMSBuiltinKeys;
import io.openmessaging.consumer.Consumer;
import io.openmessaging.exception.OMSMessageFormatException;
import io.openmessaging.manager.ResourceManager;
import io.openmessaging.message.Message;
import io.openmessaging.message.MessageFactory;
import io.openmessaging.producer.Producer;
import io.openmessaging.producer.TransactionStateCheckListener;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for applications. Attributes are parsed only when a producer, consumer or
 * resource manager is created, because the API hides the cause of any failure to create the access
 * point itself. Thread-safe.
 */
public class EscrowAccessPoint implements MessagingAccessPoint {

  private static final String VERSION = "1.0.0-alpha";

  /** The value that the API sets when the URL has no account. */
  private static final String NO_ACCOUNT = "null";

  private final KeyValue attributes;
  private volatile @Nullable String namespace;

  /**
   * Creates an access point from the parts of the URL and the attributes that the application
   * added.
   */
  protected EscrowAccessPoint(KeyValue attributes) {
    this.attributes = attributes;
  }

  @Override
  public final String version() {
    return VERSION;
  }

  @Override
  public final KeyValue attributes() {
    return attributes;
  }

  @Override
  public final Producer createProducer() {
    return StandardExceptions.translated(() -> new EscrowProducer(settings(), names(), null));
  }

  @Override
  public final Producer createProducer(TransactionStateCheckListener checkListener) {
    return StandardExceptions.translated(
        () -> new EscrowProducer(settings(), names(), checkListener));
  }

  @Override
  public final Consumer createConsumer() {
    return StandardExceptions.translated(() -> new EscrowConsumer(settings(), names()));
  }

  @Override
  public final ResourceManager resourceManager() {
    return StandardExceptions.translated(() -> new EscrowResourceManager(settings(), this));
  }

  @Override
  public final MessageFactory messageFactory() {
    return EscrowAccessPoint::message;
  }

  /** Creates a message addressed to a queue. */
  static Message message(@Nullable String queue, byte @Nullable [] body) {
    if (body != null && body.length > MessageValidator.MAX_BODY_BYTES) {
      throw new OMSMessageFormatException(
          DriverErrorCode.BODY_TOO_LARGE.statusCode(),
          ("the body has %s bytes, but at most %s are allowed: split the message, or send a"
                  + " reference to the data")
              .formatted(body.length, MessageValidator.MAX_BODY_BYTES));
    }
    EscrowMessage message = new EscrowMessage(EscrowMessageReceipt.NOT_RECEIVED, body);
    message.header().setDestination(queue);
    return message;
  }

  /** Returns the mapping of queue names for the current namespace. */
  final QueueNames names() {
    String current = namespace;
    return new QueueNames(current == null ? settings().namespace() : current);
  }

  /** Sets the namespace of producers and consumers created after this call. */
  final void switchNamespace(String newNamespace) {
    namespace = newNamespace;
  }

  private DriverSettings settings() {
    Map<String, String> values = new HashMap<>();
    for (String name : attributes.keySet()) {
      values.put(name, String.valueOf(attributes.getString(name)));
    }
    values.remove(OMSBuiltinKeys.ACCOUNT_ID, NO_ACCOUNT);
    return DriverSettings.of(values);
  }
}
