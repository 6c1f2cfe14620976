package io.escrowmq.server.overview;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.StorageException;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Substitutes a fallback value when a monitoring query fails because the archive (tiered storage)
 * cannot be read. The overview and the metrics thus stay available, and they report the archive's
 * failure separately. Stateless.
 */
public final class ArchiveFallback {

  private ArchiveFallback() {}

  /** Returns the query's result, or the fallback if the archive made the query fail. */
  public static <T> T orElse(Supplier<T> query, Function<ArchiveException, T> fallback) {
    try {
      return query.get();
    } catch (BrokerException | StorageException e) {
      return Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
          .filter(ArchiveException.class::isInstance)
          .map(ArchiveException.class::cast)
          .findFirst()
          .map(fallback)
          .orElseThrow(() -> e);
    }
  }
}
