package io.escrowmq.spring.internal.messages;

/** An {@code IncomingMessage}, for the packages below the API. */
public interface ReceivedMessage {
  MessageContent content();
}
