// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Holds the members of a {@link ClassicGroup} in the order in which they joined. It checks who is a
 * member, and chooses an assignment protocol that all of them support.
 */
final class ClassicGroupMembers {
    private final Map<String, ClassicMember> byId = new LinkedHashMap<>();
    private final Map<String, ClassicMember> byInstance = new HashMap<>();

    Collection<ClassicMember> all() {
        return byId.values();
    }

    void add(ClassicMember member) {
        byId.put(member.id(), member);
        member.identity.instanceId().ifPresent(name -> byInstance.put(name, member));
    }

    void remove(ClassicMember member) {
        byId.remove(member.id());
        member.identity.instanceId().ifPresent(byInstance::remove);
    }

    Optional<ClassicMember> withId(String memberId) {
        return Optional.ofNullable(byId.get(memberId));
    }

    Optional<ClassicMember> instanceOf(KafkaMemberIdentity sender) {
        return sender.instanceId().map(byInstance::get);
    }

    /** Returns whether the sender is a member, and why not. */
    KafkaGroupError check(KafkaMemberIdentity sender) {
        if (instanceOf(sender)
                .filter(member -> !member.id().equals(sender.memberId()))
                .isPresent()) {
            return KafkaGroupError.FENCED_INSTANCE_ID;
        }
        if (sender.instanceId().isPresent() && instanceOf(sender).isEmpty()) {
            return KafkaGroupError.UNKNOWN_MEMBER_ID;
        }
        boolean isMember =
                withId(sender.memberId())
                        .filter(member -> member.identity.principal().equals(sender.principal()))
                        .isPresent();
        return isMember ? KafkaGroupError.NONE : KafkaGroupError.UNKNOWN_MEMBER_ID;
    }

    /**
     * Returns whether all members but the one that the terms replace have their type, and one of
     * their protocols.
     */
    boolean accepts(ClassicJoinRequest terms, Optional<ClassicMember> replaced) {
        List<ClassicMember> others =
                all().stream().filter(member -> !replaced.equals(Optional.of(member))).toList();
        return !terms.protocolType().isEmpty()
                && others.stream()
                        .allMatch(
                                member -> member.terms.protocolType().equals(terms.protocolType()))
                && terms.protocols().stream()
                        .anyMatch(protocol -> support(others, protocol.name()));
    }

    private static boolean support(Collection<ClassicMember> members, String protocol) {
        return members.stream().allMatch(member -> member.terms.metadata(protocol).isPresent());
    }

    /** Returns the common protocol that most members prefer. There must be a member. */
    String vote() {
        Map<String, Integer> votes = new LinkedHashMap<>();
        all().iterator().next().terms.protocols().stream()
                .map(ClassicJoinRequest.Protocol::name)
                .filter(name -> support(all(), name))
                .forEach(name -> votes.put(name, 0));
        for (ClassicMember member : all()) {
            member.terms.protocols().stream()
                    .map(ClassicJoinRequest.Protocol::name)
                    .filter(votes::containsKey)
                    .findFirst()
                    .ifPresent(name -> votes.merge(name, 1, Integer::sum));
        }
        return Collections.max(votes.entrySet(), Map.Entry.comparingByValue()).getKey();
    }
}
