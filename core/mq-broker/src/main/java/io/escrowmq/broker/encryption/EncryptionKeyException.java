package io.escrowmq.broker.encryption;

/**
 * A key file is invalid, or lacks a key that the store needs. The message and the remedy never
 * contain key material.
 */
public final class EncryptionKeyException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String remedy;

  /** Creates an exception. The text {@code cause} has no final period. */
  public EncryptionKeyException(String cause, String remedy) {
    super(cause);
    this.remedy = remedy;
  }

  /** Returns the action that the operator must take. */
  public String remedy() {
    return remedy;
  }
}
