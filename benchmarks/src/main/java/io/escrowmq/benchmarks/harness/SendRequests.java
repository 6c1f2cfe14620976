package io.escrowmq.benchmarks.harness;

import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.RequestCode;

/** Encodes send requests of the remoting protocol with the official client's classes. */
public final class SendRequests {
  private SendRequests() {}

  /**
   * Returns a request without a body. The header has the one-letter field names of RocketMQ's
   * {@code SendMessageRequestHeaderV2}.
   *
   * @param properties the message's properties in the wire format
   */
  public static RemotingCommand create(String topic, int queue, String properties, boolean batch) {
    RemotingCommand command =
        RemotingCommand.createRequestCommand(
            batch ? RequestCode.SEND_BATCH_MESSAGE : RequestCode.SEND_MESSAGE_V2, null);
    command.addExtField("a", "bench-producer");
    command.addExtField("b", topic);
    command.addExtField("c", "TBW102");
    command.addExtField("d", "8");
    command.addExtField("e", Integer.toString(queue));
    command.addExtField("f", "0");
    command.addExtField("g", Long.toString(System.currentTimeMillis()));
    command.addExtField("h", "0");
    command.addExtField("i", properties);
    command.addExtField("j", "0");
    command.addExtField("k", "false");
    command.addExtField("m", Boolean.toString(batch));
    return command;
  }
}
