package io.escrowmq.openmessaging.standard;

import io.openmessaging.message.Header;
import org.jspecify.annotations.Nullable;

/** The standard headers of a message. Not thread-safe. */
final class EscrowHeader implements Header {

  static final short DEFAULT_PRIORITY = 5;
  private static final short LOWEST_PRIORITY = 1;
  private static final short HIGHEST_PRIORITY = 10;

  private @Nullable String destination;
  private @Nullable String messageId;
  private long bornTimestamp;
  private @Nullable String bornHost;
  private short priority = DEFAULT_PRIORITY;
  private short durability;
  private int deliveryCount;
  private short compression;

  @Override
  public EscrowHeader setDestination(@Nullable String queue) {
    destination = queue;
    return this;
  }

  @Override
  public EscrowHeader setMessageId(@Nullable String id) {
    messageId = id;
    return this;
  }

  @Override
  public EscrowHeader setBornTimestamp(long timestampMs) {
    bornTimestamp = timestampMs;
    return this;
  }

  @Override
  public EscrowHeader setBornHost(@Nullable String host) {
    bornHost = host;
    return this;
  }

  /** Accepts 1 to 10. Other values are ignored, as the standard requires. */
  @Override
  public EscrowHeader setPriority(short value) {
    if (value >= LOWEST_PRIORITY && value <= HIGHEST_PRIORITY) {
      priority = value;
    }
    return this;
  }

  @Override
  public EscrowHeader setDurability(short value) {
    durability = value;
    return this;
  }

  @Override
  public EscrowHeader setDeliveryCount(int count) {
    deliveryCount = count;
    return this;
  }

  @Override
  public EscrowHeader setCompression(short value) {
    compression = value;
    return this;
  }

  @Override
  public @Nullable String getDestination() {
    return destination;
  }

  @Override
  public @Nullable String getMessageId() {
    return messageId;
  }

  @Override
  public long getBornTimestamp() {
    return bornTimestamp;
  }

  @Override
  public @Nullable String getBornHost() {
    return bornHost;
  }

  @Override
  public short getPriority() {
    return priority;
  }

  @Override
  public short getDurability() {
    return durability;
  }

  @Override
  public int getDeliveryCount() {
    return deliveryCount;
  }

  @Override
  public short getCompression() {
    return compression;
  }
}
