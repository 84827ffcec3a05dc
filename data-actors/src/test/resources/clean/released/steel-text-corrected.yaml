# steel-text without the harm that it does to chat markers, Chinese text, code, formulas and tables. Each deviation has its
# reason beside it. docs/reference/operators.md explains careful and prose_only.
process:
  - chinese_convert_mapper:
      mode: t2s
  - clean_email_mapper: {prose_only: true}
  # a < that means less than is no tag: i<n, a<b
  - clean_html_mapper: {careful: true, prose_only: true}
  # 4.1.2.3 is a section more often than a machine
  - clean_ip_mapper: {careful: true, prose_only: true}
  # key:value is no link, nor is the Chinese sentence behind one
  - clean_links_mapper: {careful: true, prose_only: true}
  # without clean_copyright_mapper: in prose its leading lines with # are headings
  # without expand_macro_mapper, which also replaces the name in a macro's own definition
  # Chinese punctuation is wide and has curly quotes
  - fix_unicode_mapper: {careful: true, prose_only: true}
  # without punctuation_normalization_mapper, which turns Chinese punctuation into ASCII
  - remove_repeat_sentences_mapper:
      lowercase: false
      ignore_special_character: true
      # not 2: the markers <|im_start|>user and <|im_end|> count as sentences of up to 16 characters, and all but the first
      # of them would go
      min_repeat_sentence_length: 20
      # the dot in 2.5 ends no sentence
      careful: true
      prose_only: true
  - remove_specific_chars_mapper:
      # without ∆ and □, which are mathematical signs; □ also stands for a lost character in old Chinese texts
      chars_to_remove: '◆●■►▼▲▴▻▷❖♡'
      # the original deletes every | along with them, which breaks all chat markers
      keep_pipe: true
      prose_only: true
  # emoji are joined by a character without width
  - whitespace_normalization_mapper: {careful: true, prose_only: true}
  # without alphanumeric_filter: text without spaces has less than one mark in ten characters
  # 10 to 150 in the original: a line of a Chinese poem has five characters, and a paragraph without line ends is one line
  - average_line_length_filter:
      min_len: 3
  - character_repetition_filter:
      min_ratio: 0.0
      max_ratio: 0.4
      prose_only: true
  # 10 to 1000 in the original; the same reasons
  - maximum_line_length_filter:
      min_len: 3
  # 0.25 in the original: the markers of a short conversation alone come to 0.3
  - special_characters_filter:
      min_ratio: 0.0
      max_ratio: 0.4
      prose_only: true
  - text_length_filter:
      min_len: 10
      # max_len in the original, which drops a book that is one record
      split_len: 100000
  # without words_num_filter: a paragraph without spaces is one word, and ten are asked for
  - word_repetition_filter:
      lang: zh
      tokenization: false
      min_ratio: 0.0
      max_ratio: 0.5
      prose_only: true
  # not SimHash: frequent shingles, such as the blanks of indentation, decide its hash, and it never checks a match
  - document_jaccard_deduplicator:
      jaccard_threshold: 0.75
