/**
 * The payload check of messages, replies, sagas and streams. Not part of the API. Start with {@link
 * io.escrowmq.json.CheckedJson}: {@code WriteCheck} and {@code MemberCheck} have its rules, and a
 * {@code JsonLibrary} connects them to one version of Jackson.
 */
@NullMarked
package io.escrowmq.json;

import org.jspecify.annotations.NullMarked;
