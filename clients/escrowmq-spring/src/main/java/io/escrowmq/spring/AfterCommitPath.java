package io.escrowmq.spring;

import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Plain sends after the commit. What has not left when the application dies is lost. */
record AfterCommitPath(PlainSender plain) implements CommitPath {

  private static final Logger log = LoggerFactory.getLogger(AfterCommitPath.class);

  @Override
  public Held hold(List<MessageDraft> messages) {
    return new Held() {
      @Override
      public void committed() {
        plain.sendLate(
            messages,
            (message, why) ->
                log.error(
                    "{} is lost: its transaction committed, and it could not be sent",
                    message,
                    why));
      }

      @Override
      public void rolledBack() {}
    };
  }
}
