package io.escrowmq.light.internal;

import java.nio.ByteBuffer;
import java.util.Map;

/**
 * What a server sent: an answer, or a request of its own.
 *
 * @param opaque the number of the request
 * @param remark the reason of a refusal; may be empty
 * @param body on the heap, and this frame's alone
 */
public record Frame(
    int code, int opaque, int flag, String remark, Map<String, String> fields, ByteBuffer body) {

  public static final int ANSWER = 1;
  public static final int ONE_WAY = 2;

  public boolean isAnswer() {
    return (flag & ANSWER) != 0;
  }

  public boolean wantsAnswer() {
    return (flag & (ANSWER | ONE_WAY)) == 0;
  }

  /** Empty if there is none. */
  public String field(String name) {
    return fields.getOrDefault(name, "");
  }

  /** Throws {@link IllegalArgumentException} if there is no such number. */
  public long number(String name) {
    return Long.parseLong(field(name));
  }

  public Json json() {
    return Json.parse(Frames.text(body.duplicate(), body.remaining()));
  }
}
