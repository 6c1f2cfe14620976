package io.escrowmq.spi.protocol.audit;

/**
 * An author with fixed values.
 */
record KnownAuthor(String user, String from, String reason) implements Author {

  static final ScopedValue<Author> CURRENT = ScopedValue.newInstance();

  static final Author NOBODY = new KnownAuthor("", "", "");
}
