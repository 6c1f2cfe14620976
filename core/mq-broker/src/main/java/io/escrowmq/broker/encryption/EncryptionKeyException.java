package io.escrowmq.broker.encryption;

/** A key file is invalid, or lacks a key that the store needs. No text contains a key. */
public final class EncryptionKeyException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String remedy;

  /** Creates an exception from the cause, without a final period, and the remedy. */
  public EncryptionKeyException(String cause, String remedy) {
    super(cause);
    this.remedy = remedy;
  }

  /** Returns the action that the operator must take. */
  public String remedy() {
    return remedy;
  }
}
