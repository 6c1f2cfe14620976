package io.escrowmq.storage.raft.library;

import com.alipay.remoting.exception.DeserializationException;
import com.alipay.remoting.serialization.Serializer;

/**
 * Replaces the serializer of JRaft's transport, which would instantiate any class that a peer
 * names. Members never need that serializer, because their messages have their own codecs.
 */
final class RefusingSerializer implements Serializer {

  private static final byte[] NOTHING = {};

  /**
   * Returns no bytes. This method is called only for responses that report an exception, and the
   * peer still receives their status.
   */
  @Override
  public byte[] serialize(Object object) {
    return NOTHING;
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals") // the signature is the transport's
  public <T> T deserialize(byte[] bytes, String className) throws DeserializationException {
    throw new DeserializationException("objects of " + className + " are not accepted");
  }
}
