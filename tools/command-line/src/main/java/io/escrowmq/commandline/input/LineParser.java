package io.escrowmq.commandline.input;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads each line that is not blank as a body, or as a key and a body. */
record LineParser(StrictTextReader text, Optional<String> keySeparator) implements RecordParser {

  @Override
  public @Nullable MessageDraft next() {
    String line = text.nextLine();
    if (line == null) {
      return null;
    }
    MessageDraft draft = new MessageDraft(text.returnedLine());
    if (keySeparator.isEmpty()) {
      return draft.set(MessageField.BODY, line);
    }
    int at = line.indexOf(keySeparator.get());
    if (at < 0) {
      throw draft.invalid(
          "the line has no key separator " + InputException.quote(keySeparator.get()),
          "Begin every line with a key and the separator, or omit --key-separator.");
    }
    return draft
        .recordKey(line.substring(0, at))
        .set(MessageField.BODY, line.substring(at + keySeparator.get().length()));
  }

  @Override
  public String interpretation() {
    return keySeparator.isEmpty() ? "each line is a body" : "each line is a key and a body";
  }
}
