/**
 * The demo of {@code samples/python-bank} and {@code samples/node-bank}: two banks pay each other
 * and share sagas while they and the server are killed. Start at {@link
 * io.escrowmq.samples.languages.LanguageDemoRun}.
 */
@NullMarked
package io.escrowmq.samples.languages;

import org.jspecify.annotations.NullMarked;
