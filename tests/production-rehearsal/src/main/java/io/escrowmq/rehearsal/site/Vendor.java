package io.escrowmq.rehearsal.site;

import java.util.Locale;

/** The databases of the production guide. */
public enum Vendor {
  POSTGRESQL,
  MYSQL;

  /** Returns the name in the manual's markers and paths. */
  public String id() {
    return name().toLowerCase(Locale.ROOT);
  }
}
