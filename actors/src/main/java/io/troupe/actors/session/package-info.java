/**
 * Client sessions, which own open files and locks. A session is named by a UUID and renewed with
 * each partition. Requests refer to it by the actor that currently receives its events.
 */
@NullMarked
package io.troupe.actors.session;

import org.jspecify.annotations.NullMarked;
