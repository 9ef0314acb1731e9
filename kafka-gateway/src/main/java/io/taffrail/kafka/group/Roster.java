// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Members of a group in the order of their joining, and the protocols that they have in common. */
final class Roster {
    private final Map<String, Member> byId = new LinkedHashMap<>();
    private final Map<String, Member> byInstance = new HashMap<>();

    Collection<Member> all() {
        return byId.values();
    }

    void add(Member member) {
        byId.put(member.id(), member);
        member.identity.instanceId().ifPresent(name -> byInstance.put(name, member));
    }

    void remove(Member member) {
        byId.remove(member.id());
        member.identity.instanceId().ifPresent(byInstance::remove);
    }

    Optional<Member> withId(String memberId) {
        return Optional.ofNullable(byId.get(memberId));
    }

    Optional<Member> instanceOf(Identity sender) {
        return sender.instanceId().map(byInstance::get);
    }

    /** Returns whether the sender is a member, and why not. */
    Verdict check(Identity sender) {
        if (instanceOf(sender)
                .filter(member -> !member.id().equals(sender.memberId()))
                .isPresent()) {
            return Verdict.FENCED_INSTANCE_ID;
        }
        if (sender.instanceId().isPresent() && instanceOf(sender).isEmpty()) {
            return Verdict.UNKNOWN_MEMBER_ID;
        }
        boolean isMember =
                withId(sender.memberId())
                        .filter(member -> member.identity.principal().equals(sender.principal()))
                        .isPresent();
        return isMember ? Verdict.NONE : Verdict.UNKNOWN_MEMBER_ID;
    }

    /**
     * Returns whether all members but the one that the terms replace have their type, and one of
     * their protocols.
     */
    boolean accepts(Terms terms, Optional<Member> replaced) {
        List<Member> others =
                all().stream().filter(member -> !replaced.equals(Optional.of(member))).toList();
        return !terms.protocolType().isEmpty()
                && others.stream()
                        .allMatch(
                                member -> member.terms.protocolType().equals(terms.protocolType()))
                && terms.protocols().stream()
                        .anyMatch(protocol -> support(others, protocol.name()));
    }

    private static boolean support(Collection<Member> members, String protocol) {
        return members.stream().allMatch(member -> member.terms.metadata(protocol).isPresent());
    }

    /** Returns the common protocol that most members prefer. There must be a member. */
    String vote() {
        Map<String, Integer> votes = new LinkedHashMap<>();
        all().iterator().next().terms.protocols().stream()
                .map(Terms.Protocol::name)
                .filter(name -> support(all(), name))
                .forEach(name -> votes.put(name, 0));
        for (Member member : all()) {
            member.terms.protocols().stream()
                    .map(Terms.Protocol::name)
                    .filter(votes::containsKey)
                    .findFirst()
                    .ifPresent(name -> votes.merge(name, 1, Integer::sum));
        }
        return Collections.max(votes.entrySet(), Map.Entry.comparingByValue()).getKey();
    }
}
