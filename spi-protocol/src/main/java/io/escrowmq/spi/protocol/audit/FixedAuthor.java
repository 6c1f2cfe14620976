package io.escrowmq.spi.protocol.audit;

/** An author with fixed values. */
record FixedAuthor(String user, String from, String reason) implements Author {

  static final ScopedValue<Author> CURRENT = ScopedValue.newInstance();

  static final Author ANONYMOUS = new FixedAuthor("", "", "");
}
