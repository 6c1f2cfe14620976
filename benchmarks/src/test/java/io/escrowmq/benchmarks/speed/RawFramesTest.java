package io.escrowmq.benchmarks.speed;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageClientIDSetter;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.junit.jupiter.api.Test;

class RawFramesTest {

  private static final TopicSpec TOPIC = new TopicSpec("t", 100, TopicSpec.Goal.THROUGHPUT, true);

  private static List<RemotingCommand> decode(RawFrames frames, int count) throws Exception {
    List<RemotingCommand> commands = new ArrayList<>();
    while (commands.size() < count) {
      ByteBuffer bytes = frames.next(Math.min(3, count - commands.size()));
      while (bytes.hasRemaining()) {
        byte[] frame = new byte[bytes.getInt()];
        bytes.get(frame);
        commands.add(RemotingCommand.decode(frame));
      }
    }
    return commands;
  }

  @Test
  void reusedFramesGetNewNumbersAndIds() throws Exception {
    List<RemotingCommand> commands = decode(new RawFrames(TOPIC, 1, 8), 40);

    assertThat(commands).extracting(RemotingCommand::getOpaque).doesNotHaveDuplicates();
    assertThat(commands).extracting(it -> it.getExtFields().get("i")).doesNotHaveDuplicates();
    assertThat(commands).extracting(it -> it.getExtFields().get("e")).contains("0", "7");
    assertThat(commands).allSatisfy(it -> assertThat(it.getBody()).isEqualTo(TOPIC.body()));
  }

  @Test
  void everyMessageOfABatchHasItsOwnId() throws Exception {
    List<Message> messages = new ArrayList<>();
    for (RemotingCommand command : decode(new RawFrames(TOPIC, 5, 2), 4)) {
      messages.addAll(MessageDecoder.decodeMessages(ByteBuffer.wrap(command.getBody())));
    }

    assertThat(messages)
        .hasSize(20)
        .extracting(MessageClientIDSetter::getUniqID)
        .doesNotHaveDuplicates();
  }
}
