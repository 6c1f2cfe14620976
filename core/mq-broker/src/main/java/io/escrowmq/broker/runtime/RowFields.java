package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * The value of a row that is one field after the other.
 *
 * @param what it is, for people
 */
public record RowFields(String what) {

  @FunctionalInterface
  public interface Writer {
    void write(DataOutputStream out) throws IOException;
  }

  @FunctionalInterface
  public interface Reader<T> {
    T read(DataInputStream in) throws IOException;
  }

  public Bytes write(Writer writer) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      writer.write(out);
    } catch (IOException e) {
      throw new UncheckedIOException(what + " cannot be encoded", e);
    }
    return Bytes.wrap(bytes.toByteArray());
  }

  public <T> T read(TableRow row, Reader<T> reader) {
    byte[] value = row.value().toArray();
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(value))) {
      return reader.read(in);
    } catch (IOException e) {
      throw new UncheckedIOException("the stored " + what + " is cut", e);
    }
  }

  /** Refuses what a newer server has written in another way. */
  public static void requireKnown(String what, int version, int newest) {
    if (version > newest) {
      throw new IllegalStateException(
          what + " was stored by a newer server (format " + version + "); start that version");
    }
  }
}
