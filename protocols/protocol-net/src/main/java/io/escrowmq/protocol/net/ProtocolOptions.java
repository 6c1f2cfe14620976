package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.StorageOption;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a protocol's options, with errors that name the setting.
 *
 * @param prefix the prefix of the settings, for example {@code escrowmq.remoting}
 */
public record ProtocolOptions(String prefix, Map<String, String> values) {

  /** The number of I/O threads. Tests set this option; operators do not. */
  private static final String EVENT_LOOPS = "event-loops";

  /** Rejects options that are not in the given list. */
  public void refuseUnknown(List<String> known) {
    for (String key : values.keySet()) {
      if (!known.contains(key)) {
        throw new BrokerException(
            ErrorCode.INVALID_PARAMETER,
            "there is no setting " + prefix + "." + key,
            "Valid settings are: " + String.join(", ", known));
      }
    }
  }

  /** Rejects all options except the given ones and {@link #EVENT_LOOPS}. */
  public void refuseUnpublished(List<StorageOption> published) {
    refuseUnknown(
        Stream.concat(published.stream().map(StorageOption::key), Stream.of(EVENT_LOOPS)).toList());
  }

  /** Returns a string value. */
  public String text(String key, String defaultValue) {
    return values.getOrDefault(key, defaultValue).strip();
  }

  /** Returns the non-empty elements of a comma-separated value. */
  public List<String> list(String key) {
    return Stream.of(text(key, "").split(",", -1))
        .map(String::strip)
        .filter(it -> !it.isEmpty())
        .toList();
  }

  /** Returns a boolean value, or the option's default. */
  public boolean flag(StorageOption option) {
    return switch (text(option.key(), option.standard())) {
      case "true" -> true;
      case "false" -> false;
      default -> throw invalidValue(option.key(), "true or false");
    };
  }

  /** Returns an integer within bounds, or the option's default. */
  public int number(StorageOption option, int min, int max) {
    return number(option.key(), Integer.parseInt(option.standard()), min, max);
  }

  /** Returns an integer within bounds. */
  public int number(String key, int defaultValue, int min, int max) {
    String text = text(key, Integer.toString(defaultValue));
    try {
      int value = Integer.parseInt(text);
      if (value >= min && value <= max) {
        return value;
      }
    } catch (NumberFormatException e) {
      throw invalidValue(key, "a whole number", e);
    }
    throw invalidValue(key, "a whole number from " + min + " to " + max);
  }

  /** Returns a size in bytes from 4 KiB to 1 GiB, or the option's default. */
  public int size(StorageOption option) {
    return (int) size(option.key(), Integer.parseInt(option.standard()), 1 << 30);
  }

  /** Returns a memory limit in bytes, from 4 KiB to 1 TiB. */
  public long memory(StorageOption option, long defaultBytes) {
    return size(option.key(), defaultBytes, 1L << 40);
  }

  private long size(String key, long defaultValue, long max) {
    String text = text(key, Long.toString(defaultValue)).toUpperCase(Locale.ROOT);
    int shift = text.endsWith("KB") ? 10 : text.endsWith("MB") ? 20 : 0;
    String digits = shift == 0 ? text : text.substring(0, text.length() - 2).strip();
    try {
      long units = Long.parseLong(digits);
      // The bounds are checked before the shift, which could overflow.
      if (units > 0 && units <= max >> shift && units << shift >= 4096) {
        return units << shift;
      }
    } catch (NumberFormatException e) {
      throw invalidValue(key, "a size such as 16MB", e);
    }
    throw invalidValue(key, "a size from 4KB to " + (max >> 20) + "MB");
  }

  /**
   * Returns a positive duration, or the option's default. A number without a unit means
   * milliseconds.
   */
  public Duration duration(StorageOption option) {
    String key = option.key();
    String text = text(key, option.standard());
    try {
      Duration value =
          text.startsWith("P")
              ? Duration.parse(text)
              : text.matches("\\d+(ms)?")
                  ? Duration.ofMillis(Long.parseLong(text.replace("ms", "")))
                  : Duration.parse("PT" + text);
      if (value.isPositive()) {
        return value;
      }
    } catch (DateTimeParseException | NumberFormatException e) {
      throw invalidValue(key, "a duration such as 120s, 2m or 500ms", e);
    }
    throw invalidValue(key, "a duration above zero");
  }

  /** Returns the TLS mode. */
  public TlsMode tls(TlsMode defaultValue) {
    return switch (text("tls", defaultValue.name().toLowerCase(Locale.ROOT))) {
      case "off" -> TlsMode.OFF;
      case "permissive" -> TlsMode.PERMISSIVE;
      case "enforced" -> TlsMode.ENFORCED;
      default -> throw invalidValue("tls", "off, permissive or enforced");
    };
  }

  /** Returns the transport. */
  public Transport transport() {
    return switch (text("transport", "auto")) {
      case "auto" -> Transport.AUTO;
      case "io_uring" -> Transport.IO_URING;
      default -> throw invalidValue("transport", "auto or io_uring");
    };
  }

  /** Whether a certificate or its key is set. */
  public boolean hasCertificate() {
    return !(text("tls-certificate", "") + text("tls-key", "")).isEmpty();
  }

  /**
   * Returns the server's certificate files, both of which must be set.
   *
   * @param feature the feature to name in the error if a file is not set
   */
  public TlsFiles certificate(String feature) {
    String certificate = text("tls-certificate", "");
    String key = text("tls-key", "");
    if (certificate.isEmpty() || key.isEmpty()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          feature + " is only partially configured",
          "Set both " + prefix + ".tls-certificate and " + prefix + ".tls-key to PEM files");
    }
    return new TlsFiles(certificate, key, duration(ListenerOptions.TLS_RELOAD_INTERVAL));
  }

  /** Returns the number of I/O threads. */
  int eventLoops() {
    return number(EVENT_LOOPS, Math.min(8, Runtime.getRuntime().availableProcessors()), 1, 256);
  }

  /** Returns the error for an invalid value. */
  public BrokerException invalidValue(String key, String expected) {
    return invalidValue(key, expected, null);
  }

  private BrokerException invalidValue(String key, String expected, @Nullable Throwable cause) {
    return new BrokerException(
        ErrorCode.INVALID_PARAMETER,
        "the setting " + prefix + "." + key + " is '" + values.get(key) + "'",
        "It must be " + expected,
        cause);
  }
}
