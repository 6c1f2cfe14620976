package io.escrowmq.storage.commitlog;

import io.escrowmq.rocksdb.files.BackgroundScheduler;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.commitlog.log.DiskPressure;
import io.escrowmq.storage.commitlog.log.LogDevice;
import io.escrowmq.storage.commitlog.views.LogViews;
import java.io.IOException;

/** A background task that syncs written but unsynced data, and samples the free disk space. */
record DiskMonitor(LogDevice device, DiskPressure pressure, LogViews views)
    implements BackgroundScheduler.PeriodicTask {

  static final long POLL_INTERVAL_MS = 500;

  @Override
  public void run() throws IOException {
    if (device.durable() < device.written() && device.failure().isEmpty()) {
      device.force();
    }
    pressure.sample();
    views.store().setUsableBytes(pressure.use().usableBytes());
    checkViews();
  }

  /**
   * Fails the store as soon as its views are unwritable, before the next write runs into the error.
   */
  private void checkViews() {
    try {
      views.store().checkWritable();
    } catch (StorageException.Unavailable e) {
      device.fail(e);
    }
  }
}
