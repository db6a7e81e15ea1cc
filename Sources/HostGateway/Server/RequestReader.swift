// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import NIOHTTP1

/// Feeds a client's bytes to NIO's decoder, no faster than the requests are answered.
///
/// While a request waits for its answer, nothing is parsed and at most one read is made from the socket; further
/// pipelined requests wait at the client. Waiting bytes count towards the ``BodyBudget``. A parsed request needs many
/// times the memory of its bytes, so bytes are parsed in small windows. NIO's `ByteToMessageHandler` would parse all
/// that has arrived, and nothing after a request for another protocol.
final class RequestReader: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = ByteBuffer

    /// Larger than most requests, so that these are parsed in one piece.
    private static let windowBytes = 2048

    private let conversation: HTTPConversation
    private let budget: BodyBudget
    private var decoder = RequestReader.makeDecoder()
    /// Bytes that have not been parsed completely.
    private var input = ByteBuffer()
    /// How many of the first bytes in `input` the decoder has already seen: an incomplete header field or target.
    private var seen = 0
    private var isTargetUnfinished = false
    private var isParsing = false
    /// Whether the client sent invalid input. All later bytes are ignored.
    private var isBroken = false
    private var isInputClosed = false
    /// The part of the budget for waiting bytes.
    private var taken = 0

    init(conversation: HTTPConversation, budget: BodyBudget) {
        self.conversation = conversation
        self.budget = budget
    }

    private static func makeDecoder() -> HTTPRequestDecoder {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = ConventionsConfiguration.headerBytes
        limits.maxHeaderListSize = ConventionsConfiguration.headerBytes
        limits.maxHeaderFieldCount = ConventionsConfiguration.headerFields
        return HTTPRequestDecoder(limitConfiguration: limits)
    }

    // MARK: Events

    func handlerAdded(context: ChannelHandlerContext) {
        decoder.decoderAdded(context: context)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        decoder.decoderRemoved(context: context)
        input = ByteBuffer()
        account(context)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isBroken else { return }
        var bytes = unwrapInboundIn(data)
        if input.readableBytes == 0 { input = bytes } else { input.writeBuffer(&bytes) }
        parse(context)
    }

    /// The conversation asks for more input.
    func read(context: ChannelHandlerContext) {
        guard !isParsing else { return }
        parse(context)
        if input.readableBytes == 0 || conversation.isReady {
            context.read()
        } else {
            conversation.holdRead()
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let event = event as? ChannelEvent, event == .inputClosed else {
            return context.fireUserInboundEventTriggered(event)
        }
        isInputClosed = true
        parse(context)
    }

    // MARK: Parsing

    private func parse(_ context: ChannelHandlerContext) {
        guard !isParsing else { return }
        isParsing = true
        while input.readableBytes > seen, conversation.isReady { parseWindow(context) }
        isParsing = false
        // Releases an empty buffer, so that the channel can reuse it.
        if input.readableBytes == 0 { input = ByteBuffer() }
        account(context)
        if isInputClosed, input.readableBytes == seen { closeInput(context) }
    }

    private func parseWindow(_ context: ChannelHandlerContext) {
        let available = input.readableBytes
        let count = min(available, seen + max(Self.windowBytes, conversation.expectedBytes))
        guard var window = input.getSlice(at: input.readerIndex, length: count) else { return }
        do {
            _ = try decoder.decode(context: context, buffer: &window)
        } catch {
            return fail(context, error)
        }
        let consumed = count - window.readableBytes
        seen = window.readableBytes
        if seen > 0, consumed > 0 { isTargetUnfinished = Self.endsInMethod(input.readableBytesView.prefix(consumed)) }
        input.moveReaderIndex(forwardBy: consumed)
        guard conversation.isDecoderSpent else { return }
        decoder.decoderRemoved(context: context)
        decoder = Self.makeDecoder()
        decoder.decoderAdded(context: context)
        conversation.isDecoderSpent = false
        seen = 0
    }

    /// Whether the next bytes are the target. Field names follow a line end, and their values a colon.
    private static func endsInMethod(_ bytes: ByteBufferView.SubSequence) -> Bool {
        guard let last = bytes.last(where: { $0 != UInt8(ascii: " ") }) else { return true }
        return last != UInt8(ascii: "\n") && last != UInt8(ascii: ":")
    }

    private func fail(_ context: ChannelHandlerContext, _ error: any Error) {
        isBroken = true
        input = ByteBuffer()
        let isTarget = (error as? HTTPParserError) == .headerOverflow && seen > 0 && isTargetUnfinished
        seen = 0
        context.fireErrorCaught(isTarget ? Refusal.targetTooLong : error)
    }

    /// The client has closed its sending side, so an incomplete request stays incomplete.
    private func closeInput(_ context: ChannelHandlerContext) {
        isInputClosed = false
        var rest = input
        input = ByteBuffer()
        if !isBroken {
            do {
                _ = try decoder.decodeLast(context: context, buffer: &rest, seenEOF: true)
            } catch {
                fail(context, error)
            }
        }
        account(context)
        context.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
    }

    // MARK: Memory

    /// Updates the part of the budget for waiting bytes. If the budget is used up, the bytes are dropped, and the
    /// client gets an error after the answer that it waits for.
    private func account(_ context: ChannelHandlerContext) {
        let waiting = input.readableBytes
        guard waiting != taken else { return }
        if waiting < taken {
            budget.giveBack(taken - waiting)
        } else if !budget.take(waiting - taken) {
            budget.giveBack(taken)
            taken = 0
            return fail(context, Refusal.tooMuchWaits)
        }
        taken = waiting
    }
}
