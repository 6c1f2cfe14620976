package io.escrowmq.openmessaging.standard;

import io.openmessaging.KeyValue;
import io.openmessaging.OMS;
import io.openmessaging.consumer.MessageReceipt;
import io.openmessaging.extension.ExtensionHeader;
import io.openmessaging.message.Message;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A message with its headers. Not thread-safe. */
final class EscrowMessage implements Message {

  private final EscrowHeader header = new EscrowHeader();
  private final EscrowExtensionHeader extension = new EscrowExtensionHeader();
  private final KeyValue properties = OMS.newKeyValue();
  private final MessageReceipt receipt;
  private byte @Nullable [] data;

  EscrowMessage(MessageReceipt receipt, byte @Nullable [] data) {
    this.receipt = receipt;
    this.data = data;
  }

  @Override
  public EscrowHeader header() {
    return header;
  }

  EscrowExtensionHeader extension() {
    return extension;
  }

  @Override
  public Optional<ExtensionHeader> extensionHeader() {
    return Optional.of(extension);
  }

  @Override
  public KeyValue properties() {
    return properties;
  }

  @Override
  public byte @Nullable [] getData() {
    return data;
  }

  @Override
  public void setData(byte @Nullable [] body) {
    data = body;
  }

  @Override
  public MessageReceipt getMessageReceipt() {
    return receipt;
  }
}
