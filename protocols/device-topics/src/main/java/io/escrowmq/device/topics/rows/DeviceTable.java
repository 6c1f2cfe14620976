package io.escrowmq.device.topics.rows;

import io.escrowmq.spi.protocol.devices.DeviceRows;

/** The tables of sessions. */
public enum DeviceTable {
  /** A {@link SessionRow} for each session that outlives its connection. */
  SESSIONS("sessions"),
  /** A row for each QoS 2 message that was stored and whose sender has not released it. */
  RECEIVED("received"),
  /** A {@link WillRow} for each will that was neither sent nor taken back. */
  WILLS("wills"),
  /** A {@link ReaderRow} for each queue that connected sessions read. */
  READERS("readers");

  private final String table;

  DeviceTable(String name) {
    this.table = DeviceRows.PREFIX + name;
  }

  /** Its name in the store. */
  public String table() {
    return table;
  }

  /** Refuses a row that a newer server has written in another way. */
  void requireFormat(int found, int known) {
    if (found != known) {
      throw new IllegalStateException(
          "a row of %s was stored by a newer server (format %s); start that version"
              .formatted(table, found));
    }
  }
}
