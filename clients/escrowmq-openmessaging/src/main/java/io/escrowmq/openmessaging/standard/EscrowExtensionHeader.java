package io.escrowmq.openmessaging.standard;

import io.openmessaging.extension.ExtensionHeader;
import org.jspecify.annotations.Nullable;

/** The optional headers of a message. Not thread-safe. */
final class EscrowExtensionHeader implements ExtensionHeader {

  /** The value of an unset partition or offset. */
  static final int NONE = -1;

  private int partition = NONE;
  private long offset = NONE;
  private @Nullable String correlationId;
  private @Nullable String transactionId;
  private long storeTimestamp;
  private @Nullable String storeHost;
  private @Nullable String messageKey;
  private @Nullable String traceId;
  private long delayTime;
  private long expireTime;

  @Override
  public EscrowExtensionHeader setPartition(int number) {
    partition = number;
    return this;
  }

  @Override
  public EscrowExtensionHeader setOffset(long value) {
    offset = value;
    return this;
  }

  @Override
  public EscrowExtensionHeader setCorrelationId(@Nullable String id) {
    correlationId = id;
    return this;
  }

  @Override
  public EscrowExtensionHeader setTransactionId(@Nullable String id) {
    transactionId = id;
    return this;
  }

  @Override
  public EscrowExtensionHeader setStoreTimestamp(long timestampMs) {
    storeTimestamp = timestampMs;
    return this;
  }

  @Override
  public EscrowExtensionHeader setStoreHost(@Nullable String host) {
    storeHost = host;
    return this;
  }

  @Override
  public EscrowExtensionHeader setMessageKey(@Nullable String key) {
    messageKey = key;
    return this;
  }

  @Override
  public EscrowExtensionHeader setTraceId(@Nullable String id) {
    traceId = id;
    return this;
  }

  @Override
  public EscrowExtensionHeader setDelayTime(long delayMs) {
    delayTime = delayMs;
    return this;
  }

  @Override
  public EscrowExtensionHeader setExpireTime(long lifeMs) {
    expireTime = lifeMs;
    return this;
  }

  @Override
  public int getPartiton() {
    return partition;
  }

  @Override
  public long getOffset() {
    return offset;
  }

  @Override
  public @Nullable String getCorrelationId() {
    return correlationId;
  }

  @Override
  public @Nullable String getTransactionId() {
    return transactionId;
  }

  @Override
  public long getStoreTimestamp() {
    return storeTimestamp;
  }

  @Override
  public @Nullable String getStoreHost() {
    return storeHost;
  }

  @Override
  public long getDelayTime() {
    return delayTime;
  }

  @Override
  public long getExpireTime() {
    return expireTime;
  }

  @Override
  public @Nullable String getMessageKey() {
    return messageKey;
  }

  @Override
  public @Nullable String getTraceId() {
    return traceId;
  }
}
