package io.escrowmq.broker.topics;

import io.escrowmq.broker.runtime.RowFields;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;

/**
 * Rows of the table {@code topics}: the key is the name in UTF-8; the value is, big-endian: int8
 * version (1), int32 read queues, int32 write queues, int32 permission, int32 system flag, int8
 * ordered, int32 number of attributes, then name and value of each (int16 length and UTF-8).
 */
final class TopicCodec {

  static final String TABLE = "topics";

  private static final int VERSION = 1;

  private TopicCodec() {}

  static Bytes key(String topic) {
    return Bytes.utf8(topic);
  }

  static Bytes value(TopicConfig topic) {
    return new RowFields("topic " + topic.name())
        .write(out -> {
          out.writeByte(VERSION);
          out.writeInt(topic.readQueues());
          out.writeInt(topic.writeQueues());
          out.writeInt(topic.permission());
          out.writeInt(topic.systemFlag());
          out.writeBoolean(topic.ordered());
          GroupCodec.write(topic.attributes(), out);
        });
  }

  static TopicConfig decode(TableRow row) {
    String name = row.key().asUtf8();
    return new RowFields("configuration of topic " + name)
        .read(
            row,
            in -> {
              RowFields.requireKnown("topic " + name, in.readByte(), VERSION);
              return new TopicConfig(
                  name,
                  in.readInt(),
                  in.readInt(),
                  in.readInt(),
                  in.readInt(),
                  in.readBoolean(),
                  GroupCodec.read(in));
            });
  }
}
