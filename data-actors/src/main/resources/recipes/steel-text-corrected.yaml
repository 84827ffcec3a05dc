# steel-text without the harm that it does to chat markers, to Chinese text and to what people write. Each deviation has its
# reason beside it; what careful: true leaves out is in docs/reference/operators.md.
process:
  - chinese_convert_mapper:
      mode: t2s
  - clean_email_mapper:
  # a < that means less than is no tag: i<n, a<b
  - clean_html_mapper: {careful: true}
  # 4.1.2.3 is a section more often than a machine
  - clean_ip_mapper: {careful: true}
  # key:value is no link, nor is the Chinese sentence behind one
  - clean_links_mapper: {careful: true}
  # without clean_copyright_mapper: in prose its leading lines with # are headings
  - expand_macro_mapper:
  # Chinese punctuation is wide and has curly quotes
  - fix_unicode_mapper: {careful: true}
  # without punctuation_normalization_mapper, which turns Chinese punctuation into ASCII
  - remove_repeat_sentences_mapper:
      lowercase: false
      ignore_special_character: true
      # not 2: the markers <|im_start|>user and <|im_end|> count as sentences of up to 16 characters, and all but the first
      # of them would go
      min_repeat_sentence_length: 20
      # the dot in 2.5 ends no sentence
      careful: true
  - remove_specific_chars_mapper:
      chars_to_remove: '◆●■►▼▲▴∆▻▷❖♡□'
      # the original deletes every | along with them, which breaks all chat markers
      keep_pipe: true
  # emoji are joined by a character without width
  - whitespace_normalization_mapper: {careful: true}
  # without alphanumeric_filter: text without spaces has less than one mark in ten characters
  # 10 to 150 in the original: a line of a Chinese poem has five characters, and a paragraph without line ends is one line
  - average_line_length_filter:
      min_len: 3
  - character_repetition_filter:
      min_ratio: 0.0
      max_ratio: 0.4
  # 10 to 1000 in the original; the same reasons
  - maximum_line_length_filter:
      min_len: 3
      max_len: 100000
  # 0.25 in the original: the markers of a short conversation alone come to 0.3
  - special_characters_filter:
      min_ratio: 0.0
      max_ratio: 0.4
  - text_length_filter:
      min_len: 10
      max_len: 100000
  # without words_num_filter: a paragraph without spaces is one word, and ten are asked for
  - word_repetition_filter:
      lang: zh
      tokenization: false
      min_ratio: 0.0
      max_ratio: 0.5
  - document_simhash_deduplicator:
      # not space: a text of fewer than seven words has the hash 0, and of all those only the first would stay
      tokenization: character
      window_size: 6
      num_blocks: 6
      hamming_distance: 4
      lowercase: true
      ignore_pattern: null
      # every shingle counts, as in Data-Juicer since April 2025
      last_shingle: true
