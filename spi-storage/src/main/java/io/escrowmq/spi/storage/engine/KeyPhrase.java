package io.escrowmq.spi.storage.engine;

import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A key with spaces, such as a printed IBAN. The property KEYS is indexed word by word, so a search
 * looks up one word and checks the others.
 */
@Internal
public record KeyPhrase(List<String> words) {
  private static final int MAX_PROBED_WORDS = 8;
  private static final int MIN_PROBE_LIMIT = 32;
  private static final int MAX_EMPTY_PAGES = 256;

  /** Splits a key at its spaces. */
  public static KeyPhrase of(String key) {
    return new KeyPhrase(List.of(key.strip().split(" +", -1)));
  }

  /** Whether the words are consecutive keys of the message. */
  public boolean isIn(Message message) {
    return Collections.indexOfSubList(message.keys(), words) >= 0;
  }

  /** Returns the word that is probably the rarest: the last of the longest words. */
  public String lookupWord() {
    return Collections.max(words.reversed(), Comparator.comparingInt(String::length));
  }

  /** Runs a query whose value may be a phrase. A page can be empty without being the last. */
  public static MessageIndex.Answer find(MessageIndex index, MessageIndex.Query query) {
    KeyPhrase phrase = of(query.value());
    if (query.field() != MessageIndex.Field.KEY || phrase.words.size() == 1) {
      return index.find(query);
    }
    return phrase.byRareWord(index, query).orElseGet(() -> phrase.nextPage(index, query));
  }

  /** Returns the complete result, if one page has all messages of any word. */
  private Optional<MessageIndex.Answer> byRareWord(MessageIndex index, MessageIndex.Query query) {
    if (query.continuation().isPresent()) {
      return Optional.empty();
    }
    MessageIndex.Query probe =
        query.page(Math.max(query.limit(), MIN_PROBE_LIMIT), Optional.empty());
    return words.reversed().stream()
        .limit(MAX_PROBED_WORDS)
        .map(word -> byWord(index, probe, word))
        .filter(it -> it.continuation().isEmpty() && it.messages().size() <= query.limit())
        .findFirst();
  }

  private MessageIndex.Answer nextPage(MessageIndex index, MessageIndex.Query query) {
    MessageIndex.Answer page = byWord(index, query, lookupWord());
    int maxPages = query.continuesInArchive() ? 1 : MAX_EMPTY_PAGES;
    for (int pages = 1;
        pages < maxPages && page.messages().isEmpty() && page.continuation().isPresent();
        pages++) {
      page = byWord(index, query.page(query.limit(), page.continuation()), lookupWord());
    }
    return page;
  }

  private MessageIndex.Answer byWord(MessageIndex index, MessageIndex.Query query, String word) {
    MessageIndex.Answer page =
        index.find(
            new MessageIndex.Query(
                query.topic(),
                query.field(),
                word,
                query.fromMs(),
                query.toMs(),
                query.limit(),
                query.continuation()));
    return new MessageIndex.Answer(
        page.messages().stream().filter(this::isIn).toList(), page.continuation());
  }
}
